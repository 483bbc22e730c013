using Gossip.Scheduling;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Forwarding;

/// <summary>
/// WebSockets, event streams and polls never end by themselves, and would hold up the stop of both instances that they pass through. So they are
/// aborted after the drain, and their clients reconnect. Other requests get the host's time to finish.
/// </summary>
internal sealed class ListeningRequests(UnmarkedConnections? unmarked, TimeProvider time, CancellationToken drained)
{
    /// <summary>A client recovers from a lost connection, but Blazor shows an error if it loses one during the handshake.</summary>
    private static readonly TimeSpan ShortestLife = TimeSpan.FromSeconds(3);

    public bool IsTooLate(HttpRequest request) => drained.IsCancellationRequested && Listens(request);

    /// <summary>
    /// Aborts a request that this instance serves, until the result is disposed. Before the response, only its stream is broken, so that the entry
    /// answers 502: a balancer would take a connection without any response for a failure of the entry.
    /// </summary>
    public CancellationTokenRegistration EndAfterDrain(HttpContext context, InboundConnection connection) =>
        Listens(context.Request) ? drained.Register(() => (context.Response.HasStarted ? context.Abort : (Action)connection.Abort)()) : default;

    /// <summary>Runs a request that this instance only passes on.</summary>
    public Task<bool> PassOnAsync(HttpContext context, Func<Task<bool>> passOn) => Listens(context.Request) ? ListenAsync(context, passOn) : passOn();

    private async Task<bool> ListenAsync(HttpContext context, Func<Task<bool>> passOn)
    {
        long start = time.GetTimestamp();
        using CancellationTokenSource end = time.CreateTimeout(Timeout.InfiniteTimeSpan);
        await using CancellationTokenRegistration ending = end.Token.Register(context.Abort);
        await using CancellationTokenRegistration draining = drained.Register(() => end.CancelAfter(new TimeSpan(Math.Max(0, (ShortestLife - time.GetElapsedTime(start)).Ticks))));
        return await passOn();
    }

    private bool Listens(HttpRequest request) => HttpMethods.IsConnect(request.Method) || (HttpMethods.IsGet(request.Method)
        && ((IdCarrier.SignalR.Read(request) ?? unmarked?.Find(request)) is not null
            || request.Headers.Upgrade.Count > 0
            || request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase)));
}
