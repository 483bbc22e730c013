using System.IO.Hashing;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Forwarding;

/// <summary>
/// Names the instance that has a browser's Blazor circuits. A browser that reconnects negotiates a new connection, and names its circuit only
/// inside that, so the negotiation has to reach the right instance.
/// </summary>
internal static class CircuitCookie
{
    private const string NameStart = ".Gossip.Circuit.";

    /// <summary>Without a path, the browser returns the cookie only to the hub, whatever a proxy has put before that.</summary>
    public static void Set(HttpContext context, string mark) => context.Response.Cookies.Append(
        NameFor(context.Request),
        $"{mark}circuit",
        new CookieOptions { Path = null, HttpOnly = true, IsEssential = true, Secure = context.Request.IsHttps, SameSite = SameSiteMode.Lax });

    /// <summary>Returns the instance for a negotiation, or for the request with which a closing page ends its circuit.</summary>
    public static ulong? Read(HttpRequest request) =>
        request.Path.Value is { } path && (path.EndsWith("/negotiate", StringComparison.Ordinal) || path.EndsWith("/disconnect", StringComparison.Ordinal))
            ? InstanceMark.Read(request.Cookies[NameFor(request)])
            : null;

    /// <summary>Whether a request begins a connection of Blazor. Only the cookie shows that for a hub at another path.</summary>
    public static bool Negotiates(HttpRequest request) => request.Path.Value is { } path && path.EndsWith("/negotiate", StringComparison.Ordinal)
        && (path.EndsWith("/_blazor/negotiate", StringComparison.Ordinal) || Read(request) is not null);

    /// <summary>Browsers share cookies between the ports of a host, which may be different sites. Unlike the host, no proxy changes the origin.</summary>
    private static string NameFor(HttpRequest request) =>
        $"{NameStart}{XxHash32.HashToUInt32(MemoryMarshal.AsBytes(request.Headers.Origin.ToString().AsSpan())):x8}";
}
