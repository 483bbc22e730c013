using System.Net;
using System.Net.Sockets;

namespace Gossip.TestSupport;

/// <summary>Ports for processes that must be told theirs.</summary>
internal static class FreePort
{
    // Below the range from which systems hand out ports by themselves, so that no other process takes one between this and its use.
    private const int First = 20_000;
    private const int Last = 29_999;

    // Test projects run concurrently. A process owns a block of ports as long as it keeps the block's first port bound.
    private const int BlockSize = 20;

    private static readonly Queue<int> s_ports = new();
    private static readonly List<Socket> s_claims = [];

    /// <summary>A loopback port that nothing uses, over UDP and TCP. Each is handed out once, and to no other test process.</summary>
    public static IPEndPoint Next()
    {
        lock (s_ports)
        {
            for (int tries = 0; s_ports.Count == 0; tries++)
            {
                Assert.That(tries, Is.LessThan(Last - First), $"no port from {First} to {Last} is free");
                Claim(First + (Random.Shared.Next((Last - First + 1) / BlockSize) * BlockSize));
            }

            return new IPEndPoint(IPAddress.Loopback, s_ports.Dequeue());
        }
    }

    private static void Claim(int block)
    {
        if (TryBind(block, SocketType.Dgram) is not { } claim)
        {
            return;
        }

        s_claims.Add(claim);
        for (int port = block + 1; port < block + BlockSize; port++)
        {
            using Socket? udp = TryBind(port, SocketType.Dgram), tcp = TryBind(port, SocketType.Stream);
            if (udp is not null && tcp is not null)
            {
                s_ports.Enqueue(port);
            }
        }
    }

    private static Socket? TryBind(int port, SocketType type)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
