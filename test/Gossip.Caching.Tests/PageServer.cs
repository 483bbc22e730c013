using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Tests;

/// <summary>The framework's output cache middleware in a host, called without a web server.</summary>
internal sealed class PageServer(IHost host)
{
    private readonly RequestDelegate _pipeline = new ApplicationBuilder(host.Services)
        .UseOutputCache()
        .Use(_ => context => context.GetEndpoint()!.RequestDelegate!(context))
        .Build();

    public IHost Host => host;

    public IOutputCacheStore Store => host.Services.GetRequiredService<IOutputCacheStore>();

    /// <summary>Returns the cached page, or else the given text, which is then cached.</summary>
    public Task<string> GetAsync(string path, string text, params string[] tags) => GetAsync(path, () => Task.FromResult(text), Cached(tags));

    public async Task<string> GetAsync(string path, Func<Task<string>> render, params object[] metadata)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { RequestServices = host.Services, Request = { Method = "GET", Path = path }, Response = { Body = body } };
        context.SetEndpoint(new Endpoint(async _ => await context.Response.WriteAsync(await render()), new EndpointMetadataCollection(metadata), path));
        await _pipeline(context);
        await context.Response.BodyWriter.FlushAsync();
        return Encoding.UTF8.GetString(body.ToArray());
    }

    public Task EvictAsync(string tag) => Store.EvictByTagAsync(tag, CancellationToken.None).AsTask().WaitAsync(Patience.Limit);

    public static OutputCacheAttribute Cached(params string[] tags) => new() { Duration = 3600, Tags = tags };
}
