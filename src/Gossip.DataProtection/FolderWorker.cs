namespace Gossip.DataProtection;

/// <summary>
/// Makes the calls to the key folder, one after the other, so that a folder that hangs holds one thread. That thread is not the pool's,
/// where requests wait for it. Between calls, there is no thread and no timer. It is thread-safe.
/// </summary>
internal sealed class FolderWorker(TimeProvider time)
{
    /// <summary>A call that takes this long counts as hanging.</summary>
    public static readonly TimeSpan HangsAfter = TimeSpan.FromSeconds(5);

    /// <summary>Lazy cancellation keeps an abandoned call in its place, so that the next cannot start beside the running one.</summary>
    private const TaskContinuationOptions InTurn = TaskContinuationOptions.LongRunning
        | TaskContinuationOptions.LazyCancellation
        | TaskContinuationOptions.RunContinuationsAsynchronously;

    private static readonly TimeSpan TimeToDrain = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;
    private volatile RunningCall? _running;

    /// <summary>Makes a call after all earlier ones.</summary>
    /// <param name="call">The call. It returns or throws its failure.</param>
    /// <param name="hangs">Runs after each <see cref="HangsAfter"/> that the call takes.</param>
    /// <param name="abandoned">Drops the call, unless it has begun.</param>
    /// <returns>The failure of the call, or <see langword="null"/>.</returns>
    public Task<Exception?> Queue(Func<Exception?> call, Action hangs, CancellationToken abandoned)
    {
        lock (_gate)
        {
            Task<Exception?> queued = _last.ContinueWith(_ => Run(call, hangs), abandoned, InTurn, TaskScheduler.Default);
            _last = queued;
            return queued;
        }
    }

    /// <summary>Blocks until a call ends, because the framework's interfaces for keys are synchronous.</summary>
    /// <param name="queue">Queues the call. Its token is cancelled when the time is up.</param>
    /// <param name="limit">The longest wait. If the running call has already taken this long, nothing is queued or waited for.</param>
    /// <returns>The failure of the call, a <see cref="TimeoutException"/>, or <see langword="null"/>.</returns>
    public Exception? Wait(Func<CancellationToken, Task<Exception?>> queue, TimeSpan limit)
    {
        using CancellationTokenSource deadline = time.CreateTimeout(limit);
        if (HasRunFor(limit))
        {
            return new TimeoutException();
        }

        try
        {
            Task<Exception?> call = queue(deadline.Token);
            call.Wait(deadline.Token);
            return call.Result;
        }
        catch (OperationCanceledException)
        {
            return new TimeoutException();
        }
    }

    /// <summary>Waits for the calls that have been queued, but not for long: a call to a disk cannot be cancelled.</summary>
    public async Task DrainAsync()
    {
        using CancellationTokenSource deadline = time.CreateTimeout(TimeToDrain);
        if (!HasRunFor(TimeToDrain))
        {
            await Volatile.Read(ref _last).WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool HasRunFor(TimeSpan limit) =>
        limit != Timeout.InfiniteTimeSpan && _running is { } call && time.GetElapsedTime(call.Began) >= limit;

    private Exception? Run(Func<Exception?> call, Action hangs)
    {
        _running = new RunningCall(time.GetTimestamp());
        try
        {
            using ITimer watchdog = time.CreateGuardedTimer(_ => hangs(), null, HangsAfter, HangsAfter);
            return call();
        }
        catch (Exception exception)
        {
            return exception;
        }
        finally
        {
            _running = null;
        }
    }

    private sealed record RunningCall(long Began);
}
