using System.Net;
using System.Net.Sockets;

namespace Gossip.ChaosTests.Relay;

/// <summary>HTTP from within a network namespace.</summary>
internal static class NamespaceHttp
{
    /// <summary>Returns a handler that sends every request to one server, whatever the request's address is.</summary>
    /// <param name="networkNamespace">Where the client is.</param>
    /// <param name="server">The server's address, as seen from there.</param>
    /// <param name="cookies">The client's cookies. Without this, it keeps none.</param>
    public static SocketsHttpHandler Handler(string networkNamespace, IPEndPoint server, CookieContainer? cookies = null) => new()
    {
        UseProxy = false,
        UseCookies = cookies is not null,
        CookieContainer = cookies ?? new CookieContainer(),
        ConnectCallback = (_, cancellationToken) => ConnectAsync(networkNamespace, server, cancellationToken),
    };

    private static async ValueTask<Stream> ConnectAsync(string networkNamespace, IPEndPoint server, CancellationToken cancellationToken)
    {
        Socket socket = NamespaceSockets.Create(networkNamespace, 1, AddressFamily.InterNetwork, SocketType.Stream)[0];
        try
        {
            await socket.ConnectAsync(server, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
