using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gossip.SessionBench;

/// <summary>
/// A visitor with a session, whose requests go to each instance in turn. It uses bare sockets, because it shares the processors with what is measured.
/// </summary>
internal sealed class Visitor(IEnumerable<IPEndPoint> instances, int turn) : IDisposable
{
    private readonly Socket[] _sockets = [.. instances.Select(Connect)];
    private readonly byte[] _answer = new byte[4096];
    private byte[] _read = [];
    private byte[] _write = Request("/write", "none=");
    private int _count;

    public async Task BeginSessionAsync()
    {
        int length = await RequestAsync(writes: true);
        string cookie = Encoding.ASCII.GetString(_answer, 0, length).Split("Set-Cookie: ")[1].Split(';')[0];
        (_read, _write) = (Request("/read", cookie), Request("/write", cookie));
    }

    /// <returns>The length of the answer.</returns>
    /// <exception cref="InvalidOperationException">The page does not show the count of this visitor's writes.</exception>
    public async ValueTask<int> RequestAsync(bool writes)
    {
        Socket socket = _sockets[turn++ % _sockets.Length];
        await socket.SendAsync(writes ? _write : _read);
        int length = 0;
        while (!_answer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
        {
            int received = await socket.ReceiveAsync(_answer.AsMemory(length));
            length += received > 0 ? received : throw new IOException("An instance has closed the connection.");
        }

        _count += writes ? 1 : 0;
        int header = _answer.AsSpan(0, length).IndexOf("Count: "u8);
        return header > 0 && Utf8Parser.TryParse(_answer.AsSpan(header + "Count: "u8.Length), out int count, out _) && count == _count
            ? length
            : throw new InvalidOperationException($"The count should be {_count}: {Encoding.ASCII.GetString(_answer, 0, length)}");
    }

    public void Dispose() => Array.ForEach(_sockets, socket => socket.Dispose());

    private static byte[] Request(string path, string cookie) => Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: bench\r\nCookie: {cookie}\r\n\r\n");

    private static Socket Connect(IPEndPoint instance)
    {
        var socket = new Socket(instance.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(instance);
        return socket;
    }
}
