using System.Text;
using System.Threading.Channels;
using Gossip.Detection;
using Gossip.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Security;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip;

/// <summary>The objects that nearly every part of a node needs.</summary>
internal sealed record NodeContext(GossipOptions Options, LocalNode Local, MemberTable Table, NodeDiagnostics Diagnostics)
{
    private readonly Random _seeds = Options.RandomSeed is { } seed ? new Random(seed) : new Random();

    public TimeProvider Time => Options.TimeProvider;

    /// <summary>The thread that can take the place of the thread pool, if the transport has sockets.</summary>
    public SocketLoop? Loop { get; init; }

    /// <summary>The clock, with timers that need no thread of the pool if they are set on the <see cref="Loop"/>.</summary>
    public TimeProvider Timers => Loop is { IsRunning: true } loop && Time == TimeProvider.System ? loop.Timers : Time;

    /// <summary>Whether a member is declared failed when its machine reports the end of its process, without the usual suspicion.</summary>
    public bool DetectsCrashes =>
        Options.Rules.DetectCrashes && Options.ProbeInterval > TimeSpan.Zero && Options.Limits.RestartTime != Timeout.InfiniteTimeSpan;

    /// <summary>The local health (Lifeguard §IV-A).</summary>
    public LocalHealth Health { get; } = new(Options.Limits.AwarenessMaximumMultiplier);

    public RecentLateness Lateness { get; } = new(Options);

    public NewsFlood Flood => Differences.Flood;

    /// <summary>
    /// Whether this node is short of processor time during a flood. It then leaves checks and others' accusations to other nodes.
    /// </summary>
    public bool IsOverloaded => Lateness.IsRecent && Flood.IsOn;

    public ViewDifferences Differences { get; } = new(Table, Options);

    /// <summary>The networks that members and their packets may come from.</summary>
    public NetworkPolicy Networks { get; } = new(Options.AllowedNetworks);

    /// <summary>The layers around every message: label and encryption.</summary>
    public LayerSettings Layers { get; } = new()
    {
        Label = Encoding.UTF8.GetBytes(Options.Label),
        SkipInboundLabelCheck = Options.SkipInboundLabelCheck,
        Keyring = Options.Keyring,
        VerifyIncoming = Options.VerifyIncoming,
        VerifyOutgoing = Options.VerifyOutgoing,
        EncryptionVersion = EncryptionLayer.VersionFor(Options.ProtocolVersion),
    };

    /// <summary>Wakes the push/pull syncer when an exchange is wanted, or when the others must learn that this node is back.</summary>
    public Signal SyncWanted { get; } = new();

    /// <summary>The nodes that have answered a push/pull after they had left, until a messenger takes them. The table does not list them.</summary>
    public Channel<Member> Draining { get; } = Channel.CreateBounded<Member>(new BoundedChannelOptions(64) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>Notes that news of a member was not believed. Any thread may call it.</summary>
    public void Refuse(string name, RefusalReason reason)
    {
        Differences.UnderWay.AddRefused(name);
        Diagnostics.NewsRefused(name, reason);
    }

    /// <summary>Notes the end of a wait on the thread pool. The prober's timers do not show that it is busy, which a large cluster's work can cause.</summary>
    public void NoteWait(long due) => Lateness.Add(Table.Count > NewsFlood.Few ? Time.GetElapsedTime(due) : TimeSpan.Zero);

    /// <summary>
    /// Creates a random generator for one part of the node, so that its numbers do not depend on how often another part draws.
    /// </summary>
    public Random NewRandom() => new(_seeds.Next());
}
