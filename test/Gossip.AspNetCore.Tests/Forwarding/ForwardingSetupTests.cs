using Gossip.AspNetCore.Tests.Samples;
using Gossip.Transports.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Gossip.AspNetCore.Tests.Forwarding;

/// <summary>What an application sets, and what the start message says.</summary>
public sealed class ForwardingSetupTests
{
    [Test]
    [Category("Medium")]
    public async Task A_stateful_MCP_session_is_served_by_one_instance_while_requests_take_turns()
    {
        await using var apps = new Applications();
        WebApplication first = await StartAsync(null), second = await StartAsync(first);
        using var http = new HttpClient(new InTurns(first, second));
        await using McpClient client = await McpClient.CreateAsync(new HttpClientTransport(new() { Endpoint = first.At("/mcp"), TransportMode = HttpTransportMode.StreamableHttp }, http));

        for (int call = 1; call <= 4; call++)
        {
            Assert.That((await client.CallToolAsync("count")).Content.OfType<TextContentBlock>().Single().Text, Is.EqualTo($"{call}"));
        }

        Assert.That(first.Summary().Notes, Has.None.Contains("MCP"));

        async Task<WebApplication> StartAsync(WebApplication? seed)
        {
            int calls = 0;
            WebApplication app = apps.Build(
                builder =>
                {
                    McpSample.Add(builder);
                    builder.Services.AddSingleton(McpServerTool.Create(() => $"{++calls}", new() { Name = "count" }));
                },
                apps.Production(seed));
            app.MapMcp("/mcp");
            await app.StartAsync();
            return app;
        }
    }

    [Test]
    public async Task Requests_are_passed_on_over_the_TLS_transport()
    {
        UnderWine.RequireMutualTls();
        using var authority = new TestAuthority();
        await using var farm = new Farm
        {
            Configure = builder =>
            {
                builder.Configuration["GOSSIP_KEY"] = builder.Configuration["Gossip:BindEndPoints"] = null;
                builder.Services.Configure<GossipOptions>(options => options.Transport = new TlsTransport(authority.Options(builder.Configuration["Gossip:NodeName"]!)));
            },
        };
        (WebApplication owner, WebApplication entry) = await farm.StartPairAsync();

        HubConnection client = await farm.ConnectAsync(owner, entry);

        Assert.That(await client.InvokeAsync<string>("Where"), Is.EqualTo("owner"));
        Assert.That(entry.Summary().Local, Has.None.Contains("sticky"));
    }

    [TestCase("switched off")]
    [TestCase("Windows authentication")]
    [TestCase("unencrypted")]
    public async Task Where_it_cannot_work_tokens_stay_plain_and_the_start_asks_for_sticky_sessions(string reason)
    {
        await using var farm = new Farm();
        farm.Configure = builder => _ = reason switch
        {
            "Windows authentication" => builder.Services.AddSingleton<IServerIntegratedAuth>(new ServerIntegratedAuth { IsEnabled = true }),
            "unencrypted" => builder.Services.Configure<GossipOptions>(options => options.VerifyIncoming = false),
            _ => null,
        };

        WebApplication app = await farm.StartAsync("one", $"Gossip:Share:Connections={reason != "switched off"}");

        Assert.That(app.Summary().Local, Has.One.Contains("sticky sessions").And.One.Contains(reason));
        Assert.That(await farm.NegotiateAsync(app), Has.Length.EqualTo(22));
        Assert.That(await farm.IdOfAsync(app), Is.EqualTo("7"));
    }

    [TestCase("")]
    [TestCase("Mcp-Session-Id: 1")]
    public void A_name_that_no_header_can_have_is_refused(string name) =>
        Assert.That(() => new ServiceCollection().AddGossip().ForwardByHeader(name), Throws.ArgumentException.With.Message.Contains($"'{name}'"));

    [Test]
    public async Task Without_the_one_line_the_start_fails_and_names_it()
    {
        await using var apps = new Applications();

        await Assert.ThatAsync(
            () => apps.StartAsync(builder => builder.Services.AddGossip(options => options.BindEndPoints = [FreePort.Next()]).ForwardByQuery("upload")),
            Throws.Exception.With.Message.Contains("needs builder.AddGossip()"));
    }

    private sealed class InTurns(params WebApplication[] instances) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        private int _turn;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = instances[Interlocked.Increment(ref _turn) % instances.Length].At(request.RequestUri!.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
