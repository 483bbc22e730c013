using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Samples;

/// <summary>An application that uses every part.</summary>
internal sealed class Site
{
    public static void Main(string[] args)
    {
        #region one-line
        WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
        builder.AddGossip();
        #endregion
        AddParts(builder.Services);
        WebApplication app = builder.Build();
        Map(app);
        app.Run();
    }

    public static void AddParts(IServiceCollection services)
    {
        services.AddDistributedMemoryCache().AddSession().AddOutputCache();
        services.AddSignalR();
        services.AddHybridCache();
    }

    public static void Map(WebApplication app)
    {
        app.UseSession();
        app.UseOutputCache();
        app.MapHealthChecks("/health");
        app.MapGossip();
        app.MapHub<News>("/news");
        app.MapGet("/count", async (HttpContext context) =>
        {
            int count = (context.Session.GetInt32("count") ?? 0) + 1;
            context.Session.SetInt32("count", count);
            await context.Session.CommitAsync();
            return $"{count}";
        });
        app.MapGet("/page", () => $"{Guid.NewGuid()}").CacheOutput(policy => policy.Tag("page").Expire(TimeSpan.FromHours(1)));
        app.MapGet("/evict", (IOutputCacheStore pages) => pages.EvictByTagAsync("page", default));
        app.MapGet("/value", (HybridCache cache) => cache.GetOrCreateAsync("value", _ => ValueTask.FromResult("first")));
        app.MapGet("/value/{value}", (HybridCache cache, string value) => cache.SetAsync("value", value));
        app.MapGet("/say/{text}", (IHubContext<News> hub, string text) => hub.Clients.All.SendAsync("said", text));
    }

    internal sealed class News : Hub
    {
        public override Task OnConnectedAsync() => Clients.Caller.SendAsync("said", "welcome");
    }
}
