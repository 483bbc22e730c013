using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Caching.Hybrid;

namespace Gossip.StartBench;

/// <summary>The measured application: logins, a session, a hub and two caches.</summary>
internal static class Application
{
    /// <summary>Logs as any application does, and runs until its standard input ends.</summary>
    public static async Task RunAsync(bool hasLine)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder(["--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Microsoft.AspNetCore", "Warning"]);
        builder.Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme).AddCookie();
        builder.Services.AddDistributedMemoryCache().AddSession();
        builder.Services.AddSignalR();
        builder.Services.AddHybridCache();
        builder.Services.AddOutputCache();
        builder.Services.AddHealthChecks();
        if (hasLine)
        {
            AddLine(builder);
        }

        await using WebApplication app = builder.Build();
        app.UseOutputCache();
        app.UseSession();
        app.MapGet("/", () => "Welcome").CacheOutput();
        app.MapGet("/cart", async (HttpContext context, HybridCache cache) =>
        {
            await context.Session.LoadAsync();
            context.Session.SetString("product", await cache.GetOrCreateAsync("offer", _ => ValueTask.FromResult("Coffee")));
            return context.Session.GetString("product");
        });
        app.MapHub<NewsHub>("/news");
        app.MapHealthChecks("/health");
        await app.StartAsync();

        // Not on the thread pool, which has only one thread on one processor.
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        await app.StopAsync();
    }

    /// <summary>A method of its own, so that the application without the line loads nothing of Gossip.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void AddLine(WebApplicationBuilder builder) => builder.AddGossip();

    private sealed class NewsHub : Hub;
}
