using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.AspNetCore.Forwarding;
using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests.Forwarding;

/// <summary>What a client can name, and what it cannot.</summary>
public sealed class MarkTests
{
    [Test]
    public async Task The_application_sees_its_id_without_the_mark_on_either_instance()
    {
        await using var farm = new Farm();
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        string id = await farm.IdOfAsync(owner);

        Assert.That(await farm.GetAsync(entry, $"/who?other=g1.x&Upload={id}&last=1"), Is.EqualTo("owner 7"));
        Assert.That(await farm.GetAsync(owner, $"/who?upload={id}"), Is.EqualTo("owner 7"));
        Assert.That(await farm.GetAsync(entry, $"/who?noupload={id}"), Is.EqualTo("entry "));
    }

    [Test]
    public async Task A_forged_mark_gets_the_answer_for_an_unknown_connection_and_dials_nothing()
    {
        await using var farm = new Farm();
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        string token = await farm.NegotiateAsync(owner), address = $"{listener.LocalEndpoint}";
        string[] forged =
        [
            "g1.", "g1.0000000000000000.x", $"g1.0123456789abcdef.{token[InstanceMark.Length..]}", $"g1.{address.PadLeft(16, '0')}.x", $"g1.{address}.x", address,
            token[..InstanceMark.Length], token[..^1], token[InstanceMark.Length..],
        ];

        foreach (string id in forged)
        {
            using HttpResponseMessage answer = await farm.Http.GetAsync(entry.At($"/talk?id={id}"));
            Assert.That((answer.StatusCode, await answer.Content.ReadAsStringAsync()), Is.EqualTo((HttpStatusCode.NotFound, "No Connection with that ID")), id);
        }

        Assert.That(listener.Pending(), Is.False);
        Assert.That(await farm.StatusAsync(entry, $"/talk?id={token}"), Is.EqualTo(HttpStatusCode.OK));
    }

    [Test]
    public async Task The_mark_of_another_application_in_the_cluster_names_nothing()
    {
        await using var farm = new Farm();
        WebApplication entry = await farm.StartAsync("entry", "Gossip:ClusterName=company", "Gossip:Application=shop");
        WebApplication other = await farm.StartAsync("other", "Gossip:ClusterName=company", "Gossip:Application=payroll");
        await Eventually.Async(() => entry.Get<Messenger>().LinkCount == 1);
        string id = await farm.IdOfAsync(other);

        Assert.That(await farm.GetAsync(entry, $"/who?upload={id}"), Is.EqualTo($"entry {id}"));
    }

    [Test]
    public async Task The_token_of_an_instance_that_has_ended_is_unknown()
    {
        await using var farm = new Farm();
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        string path = $"/talk?id={await farm.NegotiateAsync(owner)}";
        Assert.That(await farm.StatusAsync(entry, path), Is.EqualTo(HttpStatusCode.OK));

        await owner.StopAsync();
        await Eventually.Async(() => entry.OtherInstances() == 0);

        Assert.That(await farm.StatusAsync(entry, path), Is.EqualTo(HttpStatusCode.NotFound));
    }

    [Test]
    public async Task If_the_instance_takes_no_stream_the_request_is_served_whole_and_that_is_logged()
    {
        await using var farm = new Farm { Map = app => app.MapPost("/echo", async (HttpRequest request) => await new StreamReader(request.Body).ReadToEndAsync()) };
        WebApplication entry = await farm.StartAsync("entry");
        farm.Configure = builder => builder.AddGossip(options => options.Share.Connections = false);
        string mark = InstanceMark.Of((await farm.StartAsync("deaf")).Get<Messenger>().InstanceId);
        await Eventually.Async(() => entry.OtherInstances() == 1);
        using var body = new StringContent("the body");

        using HttpResponseMessage answer = await farm.Http.PostAsync(entry.At($"/echo?upload={mark}7"), body);

        Assert.That((answer.StatusCode, await answer.Content.ReadAsStringAsync()), Is.EqualTo((HttpStatusCode.OK, "the body")));
        Assert.That(farm.Apps.Log.Entries.Where(line => line is { Id: 10, Level: LogLevel.Warning }).Select(line => line.Text), Has.One.Contains("deaf at 127.0.0.1"));
    }

    [Test]
    [Category("Medium")]
    public async Task Requests_that_name_another_instance_are_counted_by_their_outcome()
    {
        string name = $"{Guid.NewGuid()}";
        ConcurrentQueue<object?> outcomes = [];
        using var meters = MetricRecorder.OfNode(name, "gossip.forwarding.requests", request => outcomes.Enqueue(request.Tags[0].Value));
        await using var farm = new Farm();
        (WebApplication owner, WebApplication entry) = (await farm.StartAsync("owner"), await farm.StartAsync(name));

        foreach (string id in new[] { await farm.IdOfAsync(entry), $"{InstanceMark.Of(1)}7", await farm.IdOfAsync(owner) })
        {
            await farm.GetAsync(entry, $"/who?upload={id}");
        }

        await Eventually.Async(() => outcomes.Contains("forwarded"));
        Assert.That(outcomes, Is.EqualTo(new[] { "unknown", "forwarded" }));
    }

    [Test]
    public async Task A_request_that_names_two_instances_is_passed_on_once()
    {
        await using var farm = new Farm();
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        string ofThird = await farm.IdOfAsync(await farm.StartAsync("third"));
        farm.Http.DefaultRequestHeaders.Add(Farm.IdHeader, await farm.IdOfAsync(owner));

        Assert.That(await farm.GetAsync(entry, $"/who?upload={ofThird}"), Is.EqualTo($"owner {ofThird}7"));
    }

    [Test]
    public async Task An_envelope_that_a_client_has_written_has_no_effect([Values] bool isPassedOn)
    {
        await using var farm = new Farm { Map = app => app.MapGet("/from", (HttpContext context) => $"{context.Request.Scheme} {context.Connection.RemoteIpAddress}") };
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();
        var claimed = new DefaultHttpContext { Request = { Scheme = "https", Path = "/from" }, Connection = { RemoteIpAddress = IPAddress.Parse("203.0.113.7") } };
        farm.Http.DefaultRequestHeaders.Add(Envelope.Header, Envelope.Write(claimed));

        Assert.That(await farm.GetAsync(isPassedOn ? entry : owner, $"/from?upload={await farm.IdOfAsync(owner)}"), Is.EqualTo("http 127.0.0.1"));
    }
}
