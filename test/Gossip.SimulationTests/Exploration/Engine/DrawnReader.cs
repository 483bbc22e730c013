using Gossip.Simulation;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>What an application does with each message.</summary>
internal enum ReaderKind
{
    Quick,
    Slow,

    /// <summary>Takes no message for some seconds.</summary>
    Stops,

    /// <summary>Answers with a broadcast, and awaits it.</summary>
    Replies,

    /// <summary>Sends a reliable message to another member, and awaits it.</summary>
    Forwards,
}

/// <summary>The loop of one member over its messages, with a random behavior.</summary>
internal sealed class DrawnReader(VirtualCluster cluster, VirtualNode node, ReaderTraffic traffic, Random random)
{
    /// <summary>The longest time that a slow reader takes for a message. Well below the time after which it counts as stopped.</summary>
    public static readonly TimeSpan Slowest = TimeSpan.FromMilliseconds(200);

    private readonly TimeSpan _step = Slowest * Math.Pow(0.02, random.NextDouble());
    private readonly TimeSpan _pause = TimeSpan.FromSeconds(0.5 + (8 * random.NextDouble()));
    private readonly int _pausesAt = random.Next(1, 30);

    public ReaderKind Kind { get; } = random.GetItems(Enum.GetValues<ReaderKind>(), 1)[0];

    public VirtualNode Node => node;

    /// <summary>The messages of the traffic, in the order of reading.</summary>
    public List<SentItem> Received { get; } = [];

    /// <summary>The longest time between two messages in which the loop did not ask for one.</summary>
    public TimeSpan LongestAbsence { get; private set; }

    public bool IsIdle { get; private set; } = true;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            await foreach (UserMessage message in node.Cluster.ReceiveAsync(cancellationToken))
            {
                if (traffic.Find(message) is { } item)
                {
                    await ReadAsync(item);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The check is over.
        }
    }

    private async Task ReadAsync(SentItem item)
    {
        Received.Add(item);
        TimeSpan began = cluster.Elapsed;
        IsIdle = false;
        await HandleAsync(item);
        IsIdle = true;
        if (cluster.Elapsed - began > LongestAbsence)
        {
            LongestAbsence = cluster.Elapsed - began;
        }
    }

    private async Task HandleAsync(SentItem item)
    {
        switch (Kind)
        {
            case ReaderKind.Slow:
                await cluster.Simulator.WaitAsync(_step);
                break;
            case ReaderKind.Stops when Received.Count == _pausesAt:
                await cluster.Simulator.WaitAsync(_pause);
                break;
            case ReaderKind.Replies when item.WantsAnswer:
                await traffic.BroadcastAsync(node, key: null, wantsAnswer: false);
                break;
            case ReaderKind.Forwards when item.WantsAnswer:
                await traffic.SendAsync(node, traffic.OtherThan(node));
                break;
        }
    }
}
