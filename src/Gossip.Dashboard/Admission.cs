using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Gossip.Dashboard;

/// <summary>
/// Decides who may see the page. That a request comes from this machine says little: behind a reverse proxy all of them do, and not every proxy
/// adds a header. So it must also bear a code that only the log shows.
/// </summary>
internal sealed class Admission(IHostEnvironment environment, AccessCodes codes, DashboardLog log)
{
    /// <summary>The answer to a request that is not admitted.</summary>
    public const string Refusal =
        """
        This page shows the cluster. It is closed, because it has no authorisation policy.

        In production, add a policy:             app.MapGossip(...).RequireAuthorization(...)
        On the machine of the application:       add ?code=... to the address, with the code from the application's log
        In the Development environment:          the page is open
        """;

    private string? _logged;

    /// <summary>Whether a request may see the page. If not, logs the code, unless it is logged already.</summary>
    public bool Admits(HttpContext context)
    {
        if (IsAuthorized(context.GetEndpoint()?.Metadata) || environment.IsDevelopment() || (IsLocal(context.Connection) && codes.Accepts($"{context.Request.Query["code"]}")))
        {
            return true;
        }

        string code = codes.Current;
        if (Interlocked.Exchange(ref _logged, code) != code)
        {
            log.IsClosed(code, codes.AreShared ? "all instances" : "this instance only, because the cluster has no key");
        }

        return false;
    }

    /// <summary>Whether the endpoint has a policy. ASP.NET Core has checked it before the request came here, unless anonymous users are allowed.</summary>
    private static bool IsAuthorized(EndpointMetadataCollection? metadata) =>
        metadata?.GetMetadata<IAuthorizeData>() is not null && metadata.GetMetadata<IAllowAnonymous>() is null;

    private static bool IsLocal(ConnectionInfo connection) =>
        connection.RemoteIpAddress is { } remote && (IPAddress.IsLoopback(remote) || remote.Equals(connection.LocalIpAddress));
}
