using System.Text;
using System.Threading.Channels;

namespace Gossip.Cli.Demo;

/// <summary>
/// The five nodes and five steps of the demonstration. The time limits are generous, and less than a minute in total. With the local
/// preset, a failure is detected after 4 to 10 seconds.
/// </summary>
internal sealed class DemoScript : IAsyncDisposable
{
    private const string Seed = "ada", Updated = "barbara", Killed = "edsger", Leaving = "grace", Staying = "leslie";
    private const string NewMetadata = "role=leader";

    private static readonly string[] All = [Seed, Updated, Killed, Leaving, Staying];
    private static readonly string[] Joiners = [Updated, Killed, Leaving, Staying];
    private static readonly string[] Survivors = [Seed, Updated, Leaving, Staying];
    private static readonly string[] Remaining = [Seed, Updated, Staying];

    private readonly Dictionary<string, DemoNode> _nodes = [];
    private readonly Channel<DemoSighting> _sightings = Channel.CreateUnbounded<DemoSighting>();
    private readonly Func<TimeSpan> _clock;

    /// <summary>Creates the script. No node is started yet.</summary>
    /// <param name="clock">Returns the time since the start of the demonstration.</param>
    public DemoScript(Func<TimeSpan> clock)
    {
        _clock = clock;
        Steps = [Start(), Join(), Update(), Kill(), Leave()];
    }

    /// <summary>The steps in order.</summary>
    public IReadOnlyList<DemoStep> Steps { get; }

    /// <summary>The events that the nodes see.</summary>
    public ChannelReader<DemoSighting> Sightings => _sightings.Reader;

    /// <inheritdoc />
    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Values.Select(node => node.DisposeAsync().AsTask()));

    private DemoStep Start() => new(
        "start",
        "five nodes start, each on its own port",
        TimeSpan.FromSeconds(5),
        async cancellationToken =>
        {
            foreach (string name in All)
            {
                _nodes.Add(name, await DemoNode.StartAsync(name, _sightings.Writer, _clock, cancellationToken));
            }
        },
        new DemoExpectation(All, subjects: [], e => e is MemberJoined, e => $"listens on {e.Member.EndPoint}"),
        "all 5 listen");

    private DemoStep Join() => new(
        "join",
        $"{Updated}, {Killed}, {Leaving} and {Staying} join through {Seed}",
        TimeSpan.FromSeconds(10),
        async cancellationToken =>
        {
            string[] seeds = [_nodes[Seed].Cluster.LocalMember.EndPoint.ToString()];
            await Task.WhenAll(Joiners.Select(name => _nodes[name].Cluster.JoinAsync(seeds, cancellationToken)));
        },
        new DemoExpectation(All, All, e => e is MemberJoined, _ => "sees all 5", exceptThemselves: true),
        "all 5 agree");

    private DemoStep Update() => new(
        "update",
        $"{Updated} changes its metadata to \"{NewMetadata}\"",
        TimeSpan.FromSeconds(10),
        cancellationToken => _nodes[Updated].Cluster.UpdateMetadataAsync(Encoding.UTF8.GetBytes(NewMetadata), cancellationToken),
        new DemoExpectation(
            All,
            [Updated],
            e => e is MemberUpdated && e.Member.Metadata.Span.SequenceEqual(Encoding.UTF8.GetBytes(NewMetadata)),
            e => $"sees {Updated} with \"{Encoding.UTF8.GetString(e.Member.Metadata.Span)}\""),
        "all 5 know");

    private DemoStep Kill() => new(
        "failure",
        $"{Killed} is killed: it stops without notice",
        TimeSpan.FromSeconds(25),
        cancellationToken => _nodes[Killed].Cluster.ShutdownAsync().WaitAsync(cancellationToken),
        new DemoExpectation(Survivors, [Killed], e => e is MemberFailed, _ => $"sees that {Killed} failed"),
        "all 4 others know")
    {
        // Nodes begin to watch each other a moment after the last join. Before that, only probes find a crash.
        Rest = TimeSpan.FromSeconds(1),
    };

    private DemoStep Leave() => new(
        "leave",
        $"{Leaving} leaves, and tells the others",
        TimeSpan.FromSeconds(8),
        async cancellationToken =>
        {
            await _nodes[Leaving].Cluster.LeaveAsync(cancellationToken);
            await _nodes[Leaving].Cluster.ShutdownAsync().WaitAsync(cancellationToken);
        },
        new DemoExpectation(Remaining, [Leaving], e => e is MemberLeft, _ => $"sees that {Leaving} left"),
        "all 3 others know");
}
