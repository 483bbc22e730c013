using System.Net.Sockets;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Joining;

/// <summary>
/// The waits between attempts. The longest first wait is doubled each time until a maximum is reached. Each wait is random, between half of its
/// longest time and all of it, so that nodes that lost each other at the same time do not come back at the same time.
/// </summary>
internal sealed class JoinBackoff(TimeSpan first, TimeSpan maximum, Random random)
{
    private TimeSpan _longest;

    public TimeSpan Next()
    {
        _longest = Backoff.After(_longest, first < maximum ? first : maximum, maximum);
        return _longest * (0.5 + (0.5 * random.NextDouble()));
    }

    public void Reset() => _longest = TimeSpan.Zero;
}

/// <summary>
/// Tries a seed again that seems overloaded. When a whole cluster starts at the same time, a node that is turned away can join a moment
/// later. A seed of another cluster, or with other keys, fails in the same way, so that failure takes up to 1.4 s longer.
/// </summary>
internal sealed class OverloadRetry(GossipOptions options, Random random)
{
    private const int MaximumRetries = 3;

    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs attempts until one ends without an overload, they are used up, or there is no time for another one.</summary>
    public async Task RunAsync(Func<Task> attempt, CancellationToken cancellationToken)
    {
        long started = options.TimeProvider.GetTimestamp();
        for (int retries = 0; ; retries++)
        {
            TimeSpan longest = FirstWait * (1 << retries);
            try
            {
                await attempt();
                return;
            }
            catch (Exception exception) when (IsOverload(exception) && retries < MaximumRetries
                && options.TimeProvider.GetElapsedTime(started) + longest < options.StreamTimeout)
            {
                await options.TimeProvider.DelayAsync(longest * (0.5 + (0.5 * random.NextDouble())), cancellationToken);
            }
        }
    }

    /// <summary>
    /// Returns whether a failure can mean an overload. An overloaded node resets the stream, possibly so early that connecting or the
    /// handshake fails.
    /// </summary>
    private static bool IsOverload(Exception exception) =>
        exception is WireException { Fault: WireFault.Overload or WireFault.Silence } || (exception is TransportException && IsReset(exception.InnerException));

    private static bool IsReset(Exception? cause) =>
        cause is SocketException { SocketErrorCode: SocketError.ConnectionReset } || (cause is not null && IsReset(cause.InnerException));
}
