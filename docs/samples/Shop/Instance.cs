using System.Security.Claims;
using Gossip.Hosting;
using Gossip.Messaging;
using Gossip.ServiceDiscovery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.RateLimiting;

namespace Shop;

/// <summary>One instance of the shop. It needs nothing but the other instances.</summary>
internal static class Instance
{
    public static async Task RunAsync(string[] args)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });

        // The instances find each other, and exchange messages.
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip")).PublishService("shop").AddMessaging().AddRateLimiting();

        // A login is valid on every instance.
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToGossip(builder.Configuration["Folder"]!);

        // One instance announces the offers.
        builder.Services.AddScheduledJob<Offer>("*/10 * * * * *");

        // A cart in the session is the same on every instance.
        builder.Services.AddGossipDistributedCache().AddSession();

        // A chat message reaches the visitors of every instance.
        builder.Services.AddSignalR().AddGossip();

        // Each instance caches the price list. A new price reaches all instances, and then evicts it on all.
        builder.Services.AddGossip().AddMap<decimal>("prices", new ReplicatedMapOptions { ConfirmWrites = true });
        builder.Services.AddGossipOutputCache();

        // The shop accepts 30 logins a minute, whichever instances get them.
        builder.Services.AddRateLimiter(limiters => limiters.AddGossipFixedWindowLimiter("login", limit => (limit.PermitLimit, limit.Window) = (30, TimeSpan.FromMinutes(1))));

        builder.Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme).AddCookie();
        builder.Services.AddAuthorization();
        builder.Services.AddHostedService<EndWithFront>();

        WebApplication app = builder.Build();
        app.UseDefaultFiles().UseStaticFiles();
        app.UseAuthentication().UseAuthorization().UseRateLimiter();
        app.MapPost("/login", async (HttpContext context, string name) =>
        {
            var identity = new ClaimsIdentity([new(ClaimTypes.NameIdentifier, name), new(ClaimTypes.Name, name)], CookieAuthenticationDefaults.AuthenticationScheme);
            await context.SignInAsync(new ClaimsPrincipal(identity));
        }).RequireRateLimiting("login");
        app.UseOutputCache();
        app.MapGet("/prices", ShopHub.ReadPriceListAsync).CacheOutput(page => page.Tag("prices").Expire(TimeSpan.FromHours(1)));
        app.UseSession();
        app.MapCart();
        app.MapHub<ShopHub>("/hub");
        await app.RunAsync();
    }

    /// <summary>Ends this instance when the front ends, which closes its standard input.</summary>
    private sealed class EndWithFront(IHostApplicationLifetime host) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Yield();
            await Console.In.ReadLineAsync(stoppingToken);
            host.StopApplication();
        }
    }
}
