using Yarp.ReverseProxy.Forwarder;
using Yarp.ReverseProxy.Model;

namespace Shop;

/// <summary>Sends each request to a random instance. If that one refuses the connection, another gets the request.</summary>
internal sealed partial class Failover(RequestDelegate next, IHostApplicationLifetime host, ILogger<Failover> logger)
{
    public async Task InvokeAsync(HttpContext context)
    {
        if (host.ApplicationStopping.IsCancellationRequested)
        {
            // The instances stop too, so open pages have none to move to.
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }

        IReverseProxyFeature proxy = context.GetReverseProxyFeature();
        IForwarderErrorFeature? failure = null;
        foreach (DestinationState instance in proxy.AvailableDestinations.Where(Front.IsInstance).Shuffle())
        {
            context.Response.Clear();
            context.Features.Set<IForwarderErrorFeature>(null);
            proxy.AvailableDestinations = instance;
            await next(context);

            failure = context.GetForwarderErrorFeature();
            if (failure?.Exception is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError })
            {
                Report(context, failure);
                return;
            }
        }

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        NotAnswered(context.Request.Method, context.Request.Path, failure?.Exception?.Message ?? "No instance is running.");
    }

    private void Report(HttpContext context, IForwarderErrorFeature? failure)
    {
        if (failure is null)
        {
            return;
        }

        string reason = failure.Exception?.GetBaseException().Message ?? $"{failure.Error}";
        if (context.Response.StatusCode >= StatusCodes.Status500InternalServerError)
        {
            NotAnswered(context.Request.Method, context.Request.Path, reason);
        }
        else
        {
            // The browser has left, or the instance has ended during its response, as it does for each open WebSocket.
            Interrupted(context.Request.Path, reason);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Method} {Path} got no answer. {Reason}")]
    private partial void NotAnswered(string method, PathString path, string reason);

    [LoggerMessage(2, LogLevel.Information, "The connection for {Path} has ended early. {Reason}")]
    private partial void Interrupted(PathString path, string reason);
}
