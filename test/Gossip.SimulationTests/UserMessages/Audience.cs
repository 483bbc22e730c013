using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages;

/// <summary>A cluster whose members read numbered broadcasts. The first member sends them.</summary>
internal sealed class Audience : IDisposable
{
    private readonly Dictionary<VirtualNode, List<UserMessage>> _received = [];
    private int _sent;

    public Audience(int count, bool relays, int seed = 1, Func<GossipOptions, GossipOptions>? configure = null)
    {
        Cluster = Joined(
            count,
            options => (configure ?? (same => same))(options with { MessageRelay = relays ? new RelayOnce() : null, LoggerFactory = Log }),
            seed);
        Cluster.Advance(2.Seconds());
        foreach (VirtualNode node in Cluster.Nodes)
        {
            Read(node);
        }
    }

    public RecordedLog Log { get; } = new();

    public VirtualCluster Cluster { get; }

    public VirtualNode Sender => Cluster.Nodes[0];

    public VirtualNode Last => Cluster.Nodes[^1];

    /// <summary>Makes a node treat broadcasts as versions before 0.7 do.</summary>
    public static GossipOptions OnlyGossips(GossipOptions options) =>
        options with { Rules = ProtocolRules.All with { PushBroadcasts = false } };

    public static int NumberOf(UserMessage message) => BitConverter.ToInt32(message.Payload.Span);

    /// <summary>Adds a member, which reads nothing yet.</summary>
    public VirtualNode Join(string name, Func<GossipOptions, GossipOptions> configure)
    {
        VirtualNode node = Cluster.AddNode(name, options => configure(options with { LoggerFactory = Log }));
        Cluster.Run(() => node.JoinAsync(Sender));
        Cluster.Advance(1.Seconds());
        return node;
    }

    public void Read(VirtualNode node) => _received[node] = Cluster.Read(node);

    /// <summary>Lets a member read, and await some work for each message.</summary>
    public void Read(VirtualNode node, Func<UserMessage, Task> handle)
    {
        List<UserMessage> received = _received[node] = [];
        Cluster.Simulator.Start(async () =>
        {
            await foreach (UserMessage message in node.Cluster.ReceiveAsync())
            {
                received.Add(message);
                await handle(message);
            }
        });
    }

    public int[] NumbersAt(VirtualNode node) => [.. _received[node].Select(NumberOf).Order()];

    public Task<BroadcastOutcome> SendAsync(int length = 100, string? key = null)
    {
        byte[] message = Noise(length);
        BitConverter.TryWriteBytes(message, _sent++);
        return Sender.Cluster.BroadcastAsync(message, key);
    }

    public Task<BroadcastOutcome>[] SendBurst(int count, int length = 100) =>
        [.. Enumerable.Range(0, count).Select(_ => SendAsync(length))];

    /// <summary>Sends broadcasts evenly.</summary>
    /// <returns>How long each call takes.</returns>
    public Task<TimeSpan>[] SendFor(int seconds, int rate = 5)
    {
        var calls = new Task<TimeSpan>[rate * seconds];
        for (int i = 0; i < calls.Length; i++)
        {
            Task<BroadcastOutcome> sent = SendAsync();
            TimeSpan began = Cluster.Elapsed;
            calls[i] = Cluster.Simulator.Start(async () =>
            {
                await sent;
                return Cluster.Elapsed - began;
            });
            Cluster.Advance(1.Seconds() / rate);
        }

        return calls;
    }

    /// <summary>Asserts that each running reader has had each broadcast once, and the sender none.</summary>
    public void AssertComplete()
    {
        foreach (VirtualNode node in _received.Keys.Where(node => node.IsRunning))
        {
            Assert.That(NumbersAt(node), Is.EqualTo(Enumerable.Range(0, node == Sender ? 0 : _sent)), node.Name);
        }
    }

    public void Dispose() => Cluster.Dispose();
}
