using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Hosting;

namespace Gossip.RateLimitBench;

/// <summary>What a flood of keys costs the owner, with what the middleware keeps.</summary>
internal static class Memory
{
    public static async Task MeasureAsync()
    {
        using IHost host = await Instance.StartHostAsync("", services => services.AddRateLimiter(limiters => limiters.AddGossipFixedWindowLimiter(
            "api", options => (options.PermitLimit, options.Window) = (30, TimeSpan.FromHours(1)), context => context.TraceIdentifier)));
        IApplicationBuilder application = new ApplicationBuilder(host.Services).UseRateLimiter();
        application.Run(_ => Task.CompletedTask);
        RequestDelegate pipeline = application.Build();
        var context = new DefaultHttpContext { RequestServices = host.Services };
        context.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(new EnableRateLimitingAttribute("api")), "api"));

        long before = GC.GetTotalMemory(forceFullCollection: true), most = 0;
        for (int keys = 1; keys <= 1_000_000; keys++)
        {
            context.TraceIdentifier = $"user-{keys}";
            await pipeline(context);
            most = keys % 50_000 == 0 ? Math.Max(most, GC.GetTotalMemory(forceFullCollection: true) - before) : most;
            if (keys is 100_000 or 1_000_000)
            {
                await Task.Delay(1000);
                long after = GC.GetTotalMemory(forceFullCollection: true) - before;
                Console.WriteLine(JsonSerializer.Serialize(new { keys, most_mb = Math.Round(most / 1e6, 1), afterwards_mb = Math.Round(after / 1e6, 1) }));
            }
        }

        await host.StopAsync();
    }
}
