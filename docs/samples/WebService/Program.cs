using Gossip;
using Gossip.Hosting;
using OpenTelemetry.Metrics;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);

// The node: named after the process, so that several run on one machine, and otherwise as the section "Gossip" says.
builder.Services.AddGossip(options => options.NodeName = $"{Environment.MachineName}-{Environment.ProcessId}");
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
    .PublishService("web")
    .AddEventHandler<Greeter>();

// http://web is any live member that publishes "web".
builder.Services.AddGossipServiceDiscovery();
builder.Services.AddHttpClient("web", client => client.BaseAddress = new Uri("http://web")).AddServiceDiscovery();

builder.Services.AddHealthChecks().AddGossip();
builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("Gossip").AddPrometheusExporter());

WebApplication app = builder.Build();
app.MapGet("/", (IClusterView view) => view.Members.Select(member => new { member.Name, EndPoint = $"{member.EndPoint}", State = $"{member.State}" }));
app.MapGet("/whoami", (Cluster cluster) => cluster.LocalMember.Name);
app.MapGet("/ask", async (IHttpClientFactory clients, CancellationToken cancellationToken) =>
    $"{await clients.CreateClient("web").GetStringAsync("/whoami", cancellationToken)} answered");
app.MapHealthChecks("/health");
app.MapPrometheusScrapingEndpoint();
app.Run();

/// <summary>Logs who comes and goes.</summary>
internal sealed partial class Greeter(ILogger<Greeter> logger) : IGossipEventHandler
{
    public ValueTask HandleAsync(NodeEvent change, CancellationToken cancellationToken)
    {
        LogChange(change.GetType().Name, change.Member.Name);
        return ValueTask.CompletedTask;
    }

    [LoggerMessage(LogLevel.Information, "{Kind}: {Member}")]
    private partial void LogChange(string kind, string member);
}
