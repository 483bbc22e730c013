using System.Net;
using Gossip.Transports;

namespace Gossip.TransportConformance.Running;

/// <summary>A transport under test. Operations fail the check if they take too long.</summary>
internal sealed class Peer(CheckRun run, ITransport transport)
{
    /// <summary>The time after which a packet that has not arrived is sent again.</summary>
    private static readonly TimeSpan ResendInterval = TimeSpan.FromMilliseconds(250);

    public ITransport Transport => transport;

    /// <summary>The first address at which other transports reach this one.</summary>
    public NodeAddress Address => Addresses[0];

    /// <summary>All addresses at which other transports reach this one.</summary>
    public IReadOnlyList<NodeAddress> Addresses => [.. transport.LocalEndPoints.Select(endPoint => new NodeAddress("", Reachable(endPoint)))];

    public Task StartAsync() =>
        run.WithinAsync("StartAsync to return", token => transport.StartAsync(token).AsTask());

    public Task DisposeAsync() => run.WithinAsync("DisposeAsync to return", _ => transport.DisposeAsync().AsTask());

    /// <summary>Sends a packet once. It may be lost.</summary>
    public Task<bool> TrySendAsync(byte[] payload, NodeAddress destination)
    {
        run.HasSent(payload);
        return run.WithinAsync(
            $"TrySendPacket to return immediately for {payload.Length:N0} bytes to {destination}",
            _ => Task.FromResult(transport.TrySendPacket(payload, destination)));
    }

    public Task<ReceivedPacket> DeliverAsync(byte[] payload, Peer to) => DeliverAsync(payload, to, to.Address);

    /// <summary>Sends a packet until it arrives. It must be unchanged. Only a transport that has been flooded may refuse it for a while.</summary>
    public Task<ReceivedPacket> DeliverAsync(byte[] payload, Peer to, NodeAddress destination, bool isFlooded = false)
    {
        string expected = $"a packet of {payload.Length:N0} bytes to arrive at {destination}";
        run.HasSent(payload);
        return run.WithinAsync(expected, async token =>
        {
            while (true)
            {
                run.Expect(transport.TrySendPacket(payload, destination) || isFlooded, expected, "TrySendPacket returned false");
                if (await to.TryReceiveAsync(payload, expected, token) is { } packet)
                {
                    return packet;
                }
            }
        });
    }

    /// <summary>Opens a stream, which the check disposes.</summary>
    public Task<Stream> ConnectAsync(NodeAddress destination) => run.WithinAsync(
        $"ConnectAsync to reach {destination}", async token => run.Own(await transport.ConnectAsync(destination, token)));

    /// <summary>Accepts a connection, which the check disposes.</summary>
    public Task<StreamConnection> AcceptAsync() => run.WithinAsync("a connection to arrive", async token =>
    {
        StreamConnection connection = await transport.Connections.ReadAsync(token);
        run.Own(connection.Stream);
        return connection;
    });

    /// <summary>Opens a stream and returns both ends, the local one first.</summary>
    public async Task<(CheckedStream Near, CheckedStream Far)> OpenAsync(Peer to)
    {
        Stream near = await ConnectAsync(to.Address);
        StreamConnection far = await to.AcceptAsync();
        return (new CheckedStream(run, near), new CheckedStream(run, far.Stream));
    }

    /// <summary>Returns whether a source is an endpoint of this transport, so that answers to it arrive here.</summary>
    public bool ListensAt(IPEndPoint source) =>
        transport.LocalEndPoints.Any(own => own.Port == source.Port && (IsAny(own.Address) || own.Address.Equals(source.Address)));

    /// <summary>Returns whether a connection from this address can be from this transport. The port of a connection has no meaning.</summary>
    public bool HasAddress(IPAddress source) => transport.LocalEndPoints.Any(own => IsAny(own.Address) || own.Address.Equals(source));

    private async Task<ReceivedPacket?> TryReceiveAsync(byte[] payload, string expected, CancellationToken cancellationToken)
    {
        using var resend = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        resend.CancelAfter(ResendInterval);
        try
        {
            while (true)
            {
                ReceivedPacket packet = Take(await transport.Packets.ReadAsync(resend.Token));
                if (packet.Payload.AsSpan().SequenceEqual(payload))
                {
                    return packet;
                }

                run.Expect(run.See(packet.Payload), expected, DescribeDifference(payload, packet.Payload));
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    public static ReceivedPacket Take(Packet packet)
    {
        var received = new ReceivedPacket(packet.Payload.ToArray(), packet.Source, packet.ReceivedTimestamp);
        packet.Return();
        return received;
    }

    private static string DescribeDifference(byte[] expected, byte[] actual)
    {
        int same = expected.AsSpan().CommonPrefixLength(actual);
        return $"{actual.Length:N0} bytes arrived that were not sent; the first {same:N0} are correct";
    }

    private static IPEndPoint Reachable(IPEndPoint endPoint) =>
        endPoint.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, endPoint.Port)
        : endPoint.Address.Equals(IPAddress.IPv6Any) ? new IPEndPoint(IPAddress.IPv6Loopback, endPoint.Port)
        : endPoint;

    private static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
}
