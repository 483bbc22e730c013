using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests.Forwarding;

/// <summary>What an endpoint learns of a client that disconnects from another instance.</summary>
public sealed class LeavingClientTests
{
    private const int Messages = 30;

    /// <summary>A binary message of 1,024 zeros, and the frame that closes a WebSocket (RFC 6455, section 5.2).</summary>
    private static readonly byte[] Message = [0x82, 0xfe, 4, 0, 0, 0, 0, 0, .. new byte[1024]], Close = [0x88, 0x82, 0, 0, 0, 0, 3, 232];

    [Test]
    [Category("Medium")]
    public async Task A_WebSocket_delivers_the_messages_that_its_client_has_sent_last()
    {
        var received = Channel.CreateUnbounded<int>();
        await using var farm = new Farm { Map = app => app.UseWebSockets().Map("/socket", branch => branch.Run(CountAsync)) };
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        string id = await farm.IdOfAsync(owner);
        const string Upgrade =
            "Connection: Upgrade\nUpgrade: websocket\nSec-WebSocket-Version: 13\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==";
        byte[] burst = [.. Enumerable.Repeat(Message, Messages).SelectMany(bytes => bytes), .. Close];

        for (int round = 0; round < 50; round++)
        {
            using (TcpClient client = await SendAsync(entry, $"GET /socket HTTP/1.1\n{Upgrade}", id))
            {
                using var reader = new StreamReader(client.GetStream());
                Assert.That(await reader.ReadLineAsync(), Does.StartWith("HTTP/1.1 101"));
                while (await reader.ReadLineAsync() is not (null or ""))
                {
                    continue;
                }

                await client.GetStream().WriteAsync(burst);
            }

            Assert.That(await received.Reader.ReadAsync().AsTask().WaitAsync(Patience.Limit), Is.EqualTo(Messages), $"round {round}");
        }

        async Task CountAsync(HttpContext context)
        {
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
            int count = 0;
            try
            {
                while (await socket.ReceiveAsync(new byte[2048], CancellationToken.None)
                    is { MessageType: not WebSocketMessageType.Close } part)
                {
                    count += part.EndOfMessage ? 1 : 0;
                }
            }
            finally
            {
                received.Writer.TryWrite(count);
            }
        }
    }

    [Test]
    [Category("Medium")]
    public async Task An_abort_reaches_an_endpoint_that_has_not_read_its_body()
    {
        var begun = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var farm = new Farm
        {
            Map = app => app.MapPost("/wait", async (CancellationToken aborted) =>
            {
                begun.SetResult(aborted);
                await Task.Delay(Timeout.InfiniteTimeSpan, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }),
        };
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        CancellationToken aborted;

        using (TcpClient client = await SendAsync(entry, "POST /wait HTTP/1.1\nContent-Length: 200000", await farm.IdOfAsync(owner)))
        {
            aborted = await begun.Task.WaitAsync(Patience.Limit);
            await client.GetStream().WriteAsync(new byte[200_000]);

            // Lets the body reach the endpoint's instance. An abort that comes earlier would overtake it.
            await farm.GetAsync(entry, $"/who?upload={await farm.IdOfAsync(owner)}");
        }

        await Eventually.Async(() => aborted.IsCancellationRequested);
    }

    private static async Task<TcpClient> SendAsync(WebApplication server, string head, string id)
    {
        var client = new TcpClient();
        await client.ConnectAsync(server.At("/").Host, server.At("/").Port);
        await client.GetStream().WriteAsync(
            Encoding.ASCII.GetBytes($"{head}\nHost: shop\n{Farm.IdHeader}: {id}\n\n".ReplaceLineEndings("\r\n")));
        return client;
    }
}
