using Gossip.ChaosTests.Network;

namespace Gossip.ChaosTests.Nodes;

/// <summary>A member of a test's cluster, of any kind, on its own host.</summary>
internal interface INode : IParticipant
{
    /// <summary>Where it runs.</summary>
    Host Host { get; }

    /// <summary>The process, to kill it, stop it or slow it down.</summary>
    ChildProcess Process { get; }

    /// <summary>The members that it considers alive, itself included: addresses by name.</summary>
    Task<IReadOnlyDictionary<string, string>> AliveAsync();
}
