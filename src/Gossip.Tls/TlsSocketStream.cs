using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Gossip.Transports.Tls;

/// <summary>
/// The stream below TLS. Shows whether the connection itself has ended, which <see cref="System.Net.Security.SslStream"/> does not
/// distinguish from an orderly end of TLS.
/// </summary>
internal sealed class TlsSocketStream(Socket socket) : SocketStream(socket)
{
    private volatile bool _hasEnded;

    /// <summary>Whether the connection has ended.</summary>
    public bool HasEnded => _hasEnded;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await base.ReadAsync(buffer, cancellationToken);
        _hasEnded |= count == 0 && buffer.Length > 0;
        return count;
    }
}
