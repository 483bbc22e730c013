using System.Net;
using System.Threading.Channels;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Gossip.Transports;

namespace Gossip.SimulationTests.Clusters;

/// <summary>What a first program does, and what a first transport gets wrong.</summary>
public sealed class FirstProgramTests
{
    [Test]
    public void Disposal_finishes_a_leave_whose_token_was_cancelled()
    {
        using var cluster = VirtualCluster.Start(3, seed: 1);
        VirtualNode node = cluster.Nodes[2];

        Task leaving = Task.CompletedTask;
        cluster.Run(async () =>
        {
            leaving = node.Cluster.LeaveAsync(new CancellationToken(canceled: true));
            await node.Cluster.DisposeAsync();
        });
        cluster.Advance(1.Seconds());

        Assert.That(leaving.IsCanceled);
        Assert.That(cluster.Nodes.Take(2).Select(other => other.StateOf(node)), Has.All.EqualTo(MemberState.Left));
    }

    [TestCase(false, 5)]
    [TestCase(true, 0)]
    public void A_leave_that_no_member_hears_delays_disposal_but_no_shutdown(bool shutsDown, int seconds)
    {
        using var cluster = VirtualCluster.Start(3, seed: 1);
        VirtualNode node = cluster.Nodes[2];
        using IDisposable cut = cluster.Network.Divide([node.Transport]);
        TimeSpan started = cluster.Elapsed;

        cluster.Run(() => Task.WhenAll(
            node.Cluster.LeaveAsync(),
            node.Cluster.DisposeAsync().AsTask(),
            shutsDown ? node.Cluster.ShutdownAsync() : Task.CompletedTask));

        Assert.That(cluster.Elapsed - started, Is.EqualTo(seconds.Seconds()).Within(10.Milliseconds()));
    }

    [Test]
    public void A_null_seed_is_refused_with_its_index()
    {
        using var cluster = VirtualCluster.Start(1, seed: 1);

        Assert.That(
            () => cluster.Nodes[0].Cluster.JoinAsync(["10.0.0.9", null!]), Throws.ArgumentException.With.Message.Contains("index 1"));
    }

    [Test]
    public void The_text_of_a_join_result_names_each_failure()
    {
        var result = new JoinResult(1, [new JoinFailure("a:1", new IOException("refused"))]);

        Assert.That(result.ToString(), Is.EqualTo("JoinResult { Contacted = 1, Failures = [a:1: refused] }"));
    }

    [TestCase("are empty")]
    [TestCase("contain null", new string?[] { null })]
    [TestCase("have the port 0", "10.0.0.1:0")]
    public void A_transport_without_a_real_endpoint_is_named_in_the_error(string fault, params string?[] texts)
    {
        using var cluster = new VirtualCluster(seed: 1);
        IPEndPoint[] told = [.. texts.Select(text => text is null ? null! : IPEndPoint.Parse(text))];

        Assert.That(
            () => cluster.AddNode("a", options => options with { Transport = new FirstTransport(options.Transport!) { Told = told } }),
            Throws.TypeOf<TransportException>().With.Message.Contains($"LocalEndPoints of the transport FirstTransport {fault}"));
    }

    [Test]
    public void A_transport_that_leaves_its_channel_open_does_not_delay_the_shutdown()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode(configure: options => options with { Transport = new FirstTransport(options.Transport!) });
        TimeSpan started = cluster.Elapsed;

        cluster.Run(node.Cluster.ShutdownAsync);

        Assert.That(cluster.Elapsed, Is.EqualTo(started));
    }

    [Test]
    public void Timestamps_of_another_clock_are_replaced_and_logged_once([Values(-long.MaxValue / 2, long.MaxValue / 2)] long timestamp)
    {
        var log = new RecordedLog();
        using var cluster = new VirtualCluster(seed: 1);
        FirstTransport transport = null!;
        VirtualNode other = cluster.AddNode();
        VirtualNode node = cluster.AddNode(
            configure: options => options with { Transport = transport = new FirstTransport(options.Transport!), LoggerFactory = log });
        cluster.Simulator.Start(() => transport.PassPacketsAsync(timestamp));

        TimeSpan first = cluster.Run(() => node.Cluster.PingAsync(other.Cluster.LocalMember));
        TimeSpan second = cluster.Run(() => node.Cluster.PingAsync(other.Cluster.LocalMember));

        Assert.That(new[] { first, second }, Has.All.InRange(TimeSpan.FromTicks(1), 100.Milliseconds()));
        Assert.That(log.Lines, Has.One.Contains("ReceivedTimestamp"));
    }

    /// <summary>Has a channel of its own for packets, and never completes it.</summary>
    private sealed class FirstTransport(ITransport inner) : ITransport
    {
        private readonly Channel<Packet> _packets = Channel.CreateUnbounded<Packet>();

        public IPEndPoint[]? Told { get; init; }

        public IReadOnlyList<IPEndPoint> LocalEndPoints => Told ?? inner.LocalEndPoints;

        public ChannelReader<Packet> Packets => _packets.Reader;

        public ChannelReader<StreamConnection> Connections => inner.Connections;

        public async Task PassPacketsAsync(long timestamp)
        {
            while (await inner.Packets.WaitToReadAsync() && inner.Packets.TryRead(out Packet packet))
            {
                _packets.Writer.TryWrite(Packet.Rent(packet.Payload.Span, packet.Source, timestamp));
                packet.Return();
            }
        }

        public ValueTask StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

        public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) => inner.TrySendPacket(payload, destination);

        public ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken) =>
            inner.ConnectAsync(destination, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
