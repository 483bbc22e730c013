// A web application with the one line, which the tests of platforms run as processes.
using System.Security.Claims;
using Gossip;
using Gossip.ChaosTests.Site;
using Gossip.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.RateLimiting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
await Task.Delay(builder.Configuration.GetValue<TimeSpan>("StartTime"));
builder.AddGossip();
builder.Services.AddAuthentication().AddCookie();
builder.Services.AddDistributedMemoryCache().AddSession();
builder.Services.AddHostedServiceOnOneInstance<Job>();
builder.Services.AddRateLimiter(limiters => limiters.AddGossipFixedWindowLimiter("ten", options =>
{
    options.PermitLimit = 10;
    options.Window = TimeSpan.FromHours(1);
}));

WebApplication app = builder.Build();
app.UseSession();
app.UseRateLimiter();
app.MapHealthChecks("/health");
app.MapGet("/members", (IClusterView view) => string.Join(' ', view.Members.Select(member => $"{member.EndPoint}").Order(StringComparer.Ordinal)));
app.MapGet("/departed", (IClusterView view) => string.Join(' ', view.Members.Departed.Select(member => $"{member.State}").Order(StringComparer.Ordinal)));
app.MapGet("/packets", (Cluster cluster) => $"{cluster.PacketReachability}");
app.MapGet("/system", () => OperatingSystem.IsWindows() ? "Windows" : "Linux");
app.MapGet("/job", () => Job.IsRunning ? "here" : "elsewhere");
app.MapGet("/limited", () => "admitted").RequireRateLimiting("ten");
app.MapGet("/count", (HttpRequest request) => CountAsync(request.HttpContext));
app.MapGet("/logout", async (HttpRequest request) =>
{
    ISession session = request.HttpContext.Session;
    await session.LoadAsync();
    session.Clear();
    await session.CommitAsync();
    return "cleared";
});
app.MapGet("/visit", async (HttpContext context, string? login) =>
{
    if (login is not null)
    {
        await context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, login)], "password")));
    }

    return $"{login ?? context.User.Identity?.Name} {await CountAsync(context)}";
});
await app.RunAsync();

static async Task<string> CountAsync(HttpContext context)
{
    await context.Session.LoadAsync();
    int count = (context.Session.GetInt32("count") ?? 0) + 1;
    context.Session.SetInt32("count", count);
    await context.Session.CommitAsync();
    return $"{count}";
}
