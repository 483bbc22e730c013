using System.Net;
using System.Net.Sockets;

namespace Gossip.MessagingBench;

/// <summary>Writes each message directly to a TCP connection with each subscriber. It shows what latency the machine and .NET alone cause.</summary>
internal sealed class SocketBus : IBus
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<TcpClient> _connections = [];
    private readonly CancellationTokenSource _end = new();
    private Task _reading = Task.CompletedTask;

    public string Address => $"{_listener.LocalEndpoint}";

    /// <param name="publisher">The publisher's address; empty for the publisher itself.</param>
    public static async Task<IBus> StartAsync(string publisher)
    {
        var bus = new SocketBus();
        bus._listener.Start();
        if (publisher.Length > 0)
        {
            bus._connections.Add(new TcpClient());
            await bus._connections[0].ConnectAsync(IPEndPoint.Parse(publisher));
        }

        return bus;
    }

    public async ValueTask PublishAsync(byte[] message)
    {
        while (_connections.Count < 2)
        {
            _connections.Add(await _listener.AcceptTcpClientAsync());
            _connections[^1].NoDelay = true;
        }

        foreach (TcpClient connection in _connections)
        {
            await connection.Client.SendAsync([new ArraySegment<byte>(BitConverter.GetBytes(message.Length)), message]);
        }
    }

    public Task SubscribeAsync(Action<byte[]> receive)
    {
        _reading = ReadAsync(new BufferedStream(_connections[0].GetStream(), 64 << 10), receive);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connections.ForEach(connection => connection.Dispose());
        _listener.Dispose();
        _end.Dispose();
    }

    private async Task ReadAsync(Stream stream, Action<byte[]> receive)
    {
        byte[] length = new byte[sizeof(int)];
        while (true)
        {
            await stream.ReadExactlyAsync(length, _end.Token);
            byte[] message = new byte[BitConverter.ToInt32(length)];
            await stream.ReadExactlyAsync(message, _end.Token);
            receive(message);
        }
    }
}
