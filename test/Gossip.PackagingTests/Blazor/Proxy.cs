using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.PackagingTests.Blazor;

/// <summary>
/// A platform's load balancer without sticky sessions. Each request goes to the next instance that is ready, from the first moment at which it says so.
/// A request that fails is not repeated.
/// </summary>
internal sealed class Proxy : IAsyncDisposable
{
    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });
    private readonly WebApplication _server;
    private volatile WebInstance[] _instances = [];
    private int _turn;

    public Proxy()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddHttpForwarder();
        _server = builder.Build();
        _server.Run(ForwardAsync);
    }

    public Uri Address => new(_server.Urls.Single());

    public Task StartAsync() => _server.StartAsync();

    public void Add(WebInstance instance) => _instances = [.. _instances, instance];

    public void Remove(WebInstance instance) => _instances = [.. _instances.Where(other => other != instance)];

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _client.Dispose();
    }

    private async Task ForwardAsync(HttpContext context)
    {
        // The browser asks for an icon whenever it likes. That must not change whose turn it is.
        WebInstance[] instances = _instances;
        int turn = context.Request.Headers["Sec-Fetch-Dest"] == "image" ? 0 : Interlocked.Increment(ref _turn);
        for (int skipped = 0; skipped < instances.Length; skipped++)
        {
            WebInstance instance = instances[(turn + skipped) % instances.Length];
            if (await instance.IsReadyAsync())
            {
                await _server.Services.GetRequiredService<IHttpForwarder>().SendAsync(context, $"{instance.Url}", _client, KeepHostAsync);
                return;
            }
        }

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
    }

    /// <summary>The application builds its links and redirections from the host that the browser asked for.</summary>
    private static ValueTask KeepHostAsync(HttpContext context, HttpRequestMessage request)
    {
        request.Headers.Host = context.Request.Host.Value;
        return ValueTask.CompletedTask;
    }
}
