using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Gossip.Wire;

namespace Gossip.Tests.Clusters;

/// <summary>Hostile peers, over real sockets: the node answers pings while their streams are open, and its memory stays limited.</summary>
[CancelAfter(60_000)] // no later than the stream timeout, which would end the attack
[NonParallelizable]
public sealed class HostilePeerTests
{
    private const int Pings = 200;

    /// <summary>What docs/reference/options.md states for streams, and room for the test itself.</summary>
    private const long MemoryLimit = (256L + 64L) << 20;

    [Test]
    public Task A_node_survives_five_hundred_silent_connections(CancellationToken cancellationToken) =>
        UnderAttackAsync(500, (_, _) => Task.CompletedTask, cancellationToken);

    [Test]
    public Task A_node_survives_streams_that_send_one_byte_a_second(CancellationToken cancellationToken) => UnderAttackAsync(
        100,
        async (stream, ended) =>
        {
            byte[] header = PushPull(nodes: 1, userState: 0);
            using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
            for (int i = 0; i < header.Length && await second.WaitForNextTickAsync(ended); i++)
            {
                await stream.WriteAsync(header.AsMemory(i, 1), ended);
            }
        },
        cancellationToken);

    [Test]
    public Task A_node_survives_headers_that_claim_a_million_nodes(CancellationToken cancellationToken) => UnderAttackAsync(
        100, async (stream, ended) => await stream.WriteAsync(PushPull(nodes: 1_048_576, userState: 20 << 20), ended), cancellationToken);

    [Test]
    [Category("Medium")]
    public Task A_node_survives_compression_bombs(CancellationToken cancellationToken)
    {
        byte[] bomb = Compressed(new byte[60_000_000]);
        return UnderAttackAsync(50, async (stream, ended) => await stream.WriteAsync(bomb, ended), cancellationToken);
    }

    [Test]
    public Task A_node_survives_messages_nested_a_thousand_deep(CancellationToken cancellationToken)
    {
        byte[] nested = [(byte)MessageType.User, 1];
        for (int i = 0; i < 1_000 && nested.Length < 60_000; i++)
        {
            nested = [(byte)MessageType.Compound, 1, (byte)(nested.Length >> 8), (byte)nested.Length, .. nested];
        }

        return UnderAttackAsync(
            50,
            async (stream, ended) =>
            {
                using var packets = new UdpClient(AddressFamily.InterNetwork);
                var target = (IPEndPoint)((NetworkStream)stream).Socket.RemoteEndPoint!;
                await packets.SendAsync(nested, target, ended);
                await stream.WriteAsync(nested, ended);
            },
            cancellationToken);
    }

    private static async Task UnderAttackAsync(int peers, Func<Stream, CancellationToken, Task> attack, CancellationToken cancellationToken)
    {
        long before = GC.GetTotalMemory(forceFullCollection: true);
        await using Cluster target = await Cluster.StartAsync(
            Unhurried.Node() with { NodeName = "target", BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] }, cancellationToken);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var connections = new List<TcpClient>();
        var attacks = new List<Task>();
        for (int i = 0; i < peers; i++)
        {
            var client = new TcpClient();
            connections.Add(client);
            await client.ConnectAsync(target.LocalMember.EndPoint, cancellationToken);
            attacks.Add(IgnoreRefusalAsync(attack(client.GetStream(), ended.Token)));
        }

        await PingAsync(target, cancellationToken);
        long memory = GC.GetTotalMemory(forceFullCollection: true) - before;

        await ended.CancelAsync();
        await Task.WhenAll(attacks);
        connections.ForEach(connection => connection.Dispose());
        Assert.That(memory, Is.LessThan(MemoryLimit));
        Assert.That(target.Completion.IsCompleted, Is.False);
    }

    /// <summary>A node that closes the connection on a peer is doing its job.</summary>
    private static async Task IgnoreRefusalAsync(Task attack)
    {
        try
        {
            await attack;
        }
        catch (Exception exception) when (exception is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            return;
        }
    }

    private static async Task PingAsync(Cluster target, CancellationToken cancellationToken)
    {
        using var client = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        for (uint number = 1; number <= Pings; number++)
        {
            var ping = new ArrayBufferWriter<byte>();
            PingMessage.Write(ping, number, "target");
            Task answered = ReceiveAckAsync(client, number, cancellationToken);

            // The operating system drops packets while those of the attack fill the buffer of the socket.
            do
            {
                await client.SendAsync(ping.WrittenMemory, target.LocalMember.EndPoint, cancellationToken);
            }
            while (await Task.WhenAny(answered, Task.Delay(TimeSpan.FromSeconds(1), cancellationToken)) != answered);

            await answered;
        }
    }

    private static async Task ReceiveAckAsync(UdpClient client, uint number, CancellationToken cancellationToken)
    {
        for (uint received = 0; received != number;)
        {
            UdpReceiveResult answer = await client.ReceiveAsync(cancellationToken);
            Assert.That(AckMessage.TryRead(answer.Buffer.AsMemory(1), out AckMessage ack) && ack.SequenceNumber <= number);
            received = ack.SequenceNumber;
        }
    }

    private static byte[] PushPull(int nodes, int userState)
    {
        var message = new ArrayBufferWriter<byte>();
        PushPullHeader.Write(message, nodes, userState, join: true);
        return message.WrittenSpan.ToArray();
    }

    private static byte[] Compressed(byte[] bytes)
    {
        byte[] buffer = new byte[bytes.Length];
        Assert.That(Lzw.TryEncode(bytes, buffer, out int length));
        var output = new ArrayBufferWriter<byte>();
        CompressedMessage.Write(output, buffer.AsSpan(0, length));
        return output.WrittenSpan.ToArray();
    }
}
