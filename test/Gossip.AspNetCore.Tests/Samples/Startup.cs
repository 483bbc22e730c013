using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Samples;

/// <summary>An application that uses every part, and is set up by a class.</summary>
internal sealed class Startup
{
    public static IHostBuilder CreateHostBuilder(string[] args)
    {
        #region one-line-with-startup
        IHostBuilder builder = Host.CreateDefaultBuilder(args)
            .AddGossip()
            .ConfigureWebHostDefaults(web => web.UseStartup<Startup>());
        #endregion
        return builder;
    }

    public static void ConfigureServices(IServiceCollection services) => Site.AddParts(services);

    public static void Configure(IApplicationBuilder app) => app.UseSession().UseRouting().UseEndpoints(endpoints =>
    {
        endpoints.MapHealthChecks("/health");
        endpoints.MapGet("/count", async (HttpContext context) =>
        {
            int count = (context.Session.GetInt32("count") ?? 0) + 1;
            context.Session.SetInt32("count", count);
            await context.Session.CommitAsync();
            return $"{count}";
        });
    });
}
