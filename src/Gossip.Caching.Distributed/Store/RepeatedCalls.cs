using Gossip.Scheduling;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// Abandons a call to the store that hangs, and makes it again. Each attempt gets twice the time of the one before, so a slow store gets
/// through. To the caller, all attempts are one slow call. Only for calls that do no harm if they land late or twice. It is thread-safe.
/// </summary>
internal sealed class RepeatedCalls(TimeProvider time)
{
    /// <summary>By then <see cref="StoreHealth"/> has reported the call, and Redis's client has given it up itself.</summary>
    private static readonly TimeSpan ShortestLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestLimit = TimeSpan.FromMinutes(5);

    /// <summary>In ticks. Follows the latest call that has succeeded, so that a slow store is not asked twice each time.</summary>
    private long _firstLimit = ShortestLimit.Ticks;
    private volatile bool _hasStopped;

    /// <summary>From now on, an attempt has no deadline. So a call that hangs leaves no timer behind the host.</summary>
    public void Stop() => _hasStopped = true;

    /// <param name="call">Makes one attempt. Its token is cancelled when that is abandoned.</param>
    /// <param name="cancellationToken">Ends the wait, even if the store does not heed it.</param>
    /// <returns>The result of the first attempt that has ended in time. Its exception is thrown, and not repeated.</returns>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var limit = new TimeSpan(Volatile.Read(ref _firstLimit)); ; limit = LimitAfter(limit))
        {
            long began = time.GetTimestamp();
            using LinkedTimeout deadline = time.CreateTimeout(_hasStopped ? Timeout.InfiniteTimeSpan : limit, cancellationToken);
            CancellationToken abandoned = deadline.Token;

            // A client can also hang before it returns its task.
            Task<T> attempt = Task.Run(() => call(abandoned), abandoned);
            await ((Task)attempt).WaitAsync(abandoned).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The token decides, because a store may answer its cancellation with a miss.
            if (!abandoned.IsCancellationRequested)
            {
                T result = await attempt.ConfigureAwait(false);
                Volatile.Write(ref _firstLimit, LimitAfter(time.GetElapsedTime(began)).Ticks);
                return result;
            }

            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>The same, for a call without a result.</summary>
    public Task RunAsync(Func<CancellationToken, Task> call, CancellationToken cancellationToken) => RunAsync(
        async abandoned =>
        {
            await call(abandoned).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    private static TimeSpan LimitAfter(TimeSpan taken) => new(Math.Clamp(taken.Ticks * 2, ShortestLimit.Ticks, LongestLimit.Ticks));
}
