// A web application with the one line, which the tests of platforms run as processes.
using Gossip;
using Gossip.Hosting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddGossip();
builder.Services.AddDistributedMemoryCache().AddSession();

WebApplication app = builder.Build();
app.UseSession();
app.MapHealthChecks("/health");
app.MapGet("/members", (IClusterView view) => string.Join(' ', view.Members.Select(member => $"{member.EndPoint}").Order(StringComparer.Ordinal)));
app.MapGet("/departed", (IClusterView view) => string.Join(' ', view.Members.Departed.Select(member => $"{member.State}").Order(StringComparer.Ordinal)));
app.MapGet("/packets", (Cluster cluster) => $"{cluster.PacketReachability}");
app.MapGet("/count", async (HttpContext context) =>
{
    await context.Session.LoadAsync();
    int count = (context.Session.GetInt32("count") ?? 0) + 1;
    context.Session.SetInt32("count", count);
    await context.Session.CommitAsync();
    return $"{count}";
});
app.Run();
