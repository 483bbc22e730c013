using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Gossip.AspNetCore.Forwarding;
using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests.Forwarding;

/// <summary>What becomes of a request when the stream between two instances ends, also if one of them is of 0.4.</summary>
public sealed class AtMostOnceTests
{
    [Test]
    public async Task A_request_whose_stream_breaks_has_run_once_and_gets_502([Values("GET", "DELETE", "POST")] string method)
    {
        ConcurrentQueue<string> runs = [];
        await using var farm = new Farm
        {
            Map = app => app.Map("/order", (HttpContext context, Cluster cluster) =>
            {
                runs.Enqueue(cluster.LocalMember.Name);
                ((InboundConnection)context.Features.Get<IMemoryPoolFeature>()!).Abort();
            }),
        };
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        string id = await farm.IdOfAsync(owner);
        await farm.GetAsync(entry, $"/who?upload={id}");
        using var request = new HttpRequestMessage(new HttpMethod(method), entry.At($"/order?upload={id}"));

        using HttpResponseMessage answer = await farm.Http.SendAsync(request);

        Assert.That(answer.StatusCode, Is.EqualTo(HttpStatusCode.BadGateway));
        Assert.That(runs, Is.EqualTo(new[] { "owner" }));
        Assert.That(farm.Apps.Log.Entries.Where(line => line is { Id: 11, Level: LogLevel.Warning }).Select(line => line.Text), Has.One.Contains("not repeated"));
    }

    [Test]
    public async Task A_request_that_was_not_begun_is_served_elsewhere_with_its_body()
    {
        await using var farm = new Farm { Map = app => app.MapPost("/echo", context => context.Request.Body.CopyToAsync(context.Response.Body)) };
        (WebApplication entry, Messenger other) = await StartBesideImitationAsync(farm);
        using StreamAcceptor streams = other.ListenForStreams("gossip: http with notes");
        using var body = new StringContent("the body");

        Task<HttpResponseMessage> answering = farm.Http.PostAsync(entry.At($"/echo?id={InstanceMark.Of(other.InstanceId)}7"), body);
        await using Stream stream = await AcceptAsync(streams);
        await ReadAsync(stream, "\r\n\r\n");
        await stream.WriteAsync(new byte[] { 6, 0, 0, 0, 0 });

        using HttpResponseMessage answer = await answering;
        Assert.That(await answer.Content.ReadAsStringAsync(), Is.EqualTo("the body"));
    }

    [Test]
    public async Task An_instance_of_0_4_gets_plain_HTTP_and_no_request_twice()
    {
        await using var farm = new Farm();
        (WebApplication entry, Messenger other) = await StartBesideImitationAsync(farm);
        using StreamAcceptor streams = other.ListenForStreams("gossip: http");
        string path = $"/who?upload={InstanceMark.Of(other.InstanceId)}7";

        Task<string> first = farm.GetAsync(entry, path);
        await using Stream stream = await AcceptAsync(streams);
        Assert.That(await ReadAsync(stream, "\r\n\r\n"), Does.StartWith("GET / HTTP/1.1\r\n").And.Contain("Gossip-Request: "));
        await stream.WriteAsync("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nold\r\n0\r\n\r\n"u8.ToArray());
        Assert.That(await first, Is.EqualTo("old"));

        Task<HttpStatusCode> second = farm.StatusAsync(entry, path);
        await ReadAsync(stream, "\r\n\r\n");
        await stream.DisposeAsync();
        Assert.That(await second, Is.EqualTo(HttpStatusCode.BadGateway));
    }

    [Test]
    public async Task A_request_from_an_instance_of_0_4_is_answered_in_plain_HTTP()
    {
        await using var farm = new Farm();
        (WebApplication owner, Messenger other) = await StartBesideImitationAsync(farm);
        byte[] envelope = Texts.Write("HTTP/1.1", "http", "shop", "", "/who", $"?upload={await farm.IdOfAsync(owner)}", "/who", "c", "127.0.0.1", "1", "127.0.0.1", "2", "", "", "", "r", "");
        await using Stream stream = await other.OpenStreamAsync(owner.Get<Messenger>().InstanceId, "gossip: http");

        await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET / HTTP/1.1\r\nHost: i\r\nGossip-Request: {Convert.ToBase64String(envelope)}\r\n\r\n"));

        Assert.That(await ReadAsync(stream, "\r\n0\r\n\r\n"), Does.StartWith("HTTP/1.1 200 OK\r\n").And.Contain("\r\nreal 7\r\n"));
    }

    [Test]
    public async Task An_endpoint_that_works_on_after_its_response_delays_no_other_client()
    {
        var done = new TaskCompletionSource();
        await using var farm = new Farm
        {
            Map = app => app.Map("/early", async context =>
            {
                await context.Response.CompleteAsync();
                await done.Task;
            }),
        };
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        string id = await farm.IdOfAsync(owner);

        await farm.Apps.GetAsync(entry, $"/early?upload={id}");

        Assert.That(await farm.GetAsync(entry, $"/who?upload={id}"), Is.EqualTo("owner 7"));
        done.SetResult();
    }

    /// <summary>The second instance passes nothing on, so the test can use its streams.</summary>
    private static async Task<(WebApplication Real, Messenger Imitation)> StartBesideImitationAsync(Farm farm)
    {
        WebApplication real = await farm.StartAsync("real"), other = await farm.StartAsync("other", "Gossip:Share:Connections=false");
        await Eventually.Async(() => real.OtherInstances() == 1);
        return (real, other.Get<Messenger>());
    }

    private static async Task<Stream> AcceptAsync(StreamAcceptor streams) => (await streams.AcceptAsync().AsTask().WaitAsync(Patience.Limit))!;

    private static async Task<string> ReadAsync(Stream stream, string end)
    {
        string text = "";
        for (byte[] one = new byte[1]; !text.EndsWith(end, StringComparison.Ordinal); text += (char)one[0])
        {
            await stream.ReadExactlyAsync(one).AsTask().WaitAsync(Patience.Limit);
        }

        return text;
    }
}
