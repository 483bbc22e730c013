using Gossip.Scheduling;

namespace Gossip;

/// <content>Tells the parts of a node where they run.</content>
public sealed partial record GossipOptions
{
    /// <summary>Guards the state of the node that has this copy of the options. The node sets it before it creates its parts.</summary>
    internal StrandGuard Strand { get; set; }
}
