using Gossip.Scheduling;

namespace Gossip.DataProtection;

/// <summary>
/// Makes the calls to the key folder, one after the other, so that a folder that hangs holds one thread. That thread is not the pool's,
/// where requests wait for it. Between calls, there is no thread and no timer. It is thread-safe.
/// </summary>
/// <remarks>A call has steps, such as reading one file. Slow is not hung: it hangs only if one step takes too long.</remarks>
internal sealed class FolderWorker(TimeProvider time)
{
    /// <summary>A call that makes no progress for this long counts as hanging.</summary>
    public static readonly TimeSpan HangsAfter = TimeSpan.FromSeconds(5);

    /// <summary>How long a caller waits at most while the calls make progress.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    /// <summary>Lazy cancellation keeps an abandoned call in its place, so that the next cannot start beside the running one.</summary>
    private const TaskContinuationOptions InTurn = TaskContinuationOptions.LongRunning
        | TaskContinuationOptions.LazyCancellation
        | TaskContinuationOptions.RunContinuationsAsynchronously;

    private static readonly TimeSpan TimeToDrain = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;
    private volatile RunningCall? _running;

    /// <summary>Completes when the running call hangs, and is replaced when that goes on. Changed only under the lock.</summary>
    private volatile TaskCompletionSource _hang = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether a write could fail behind calls like the running one. It can stand behind two of them.</summary>
    public bool IsTooSlow => _running is { HasHung: true } || HasRunFor(LongestWait / 3);

    /// <summary>Makes a call after all earlier ones.</summary>
    /// <param name="call">The call. It returns or throws its failure.</param>
    /// <param name="hangs">Runs after each <see cref="HangsAfter"/> in which the call has made no progress.</param>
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

    /// <summary>Blocks until a call ends, unless it or an earlier one hangs, or <see cref="LongestWait"/> has passed.</summary>
    /// <param name="queue">Queues the call. Its token is cancelled when the wait is given up.</param>
    /// <param name="failure">The failure of the call, if it has ended.</param>
    public WaitEnd WaitWhileProgressing(Func<CancellationToken, Task<Exception?>> queue, out Exception? failure)
    {
        failure = null;
        Task hang = _hang.Task;
        if (hang.IsCompleted)
        {
            return WaitEnd.Hung;
        }

        using CancellationTokenSource abandoned = time.CreateTimeout(LongestWait);
        try
        {
            Task<Exception?> call = queue(abandoned.Token);
            Task.WaitAny([call, hang], abandoned.Token);
            if (call.IsCompletedSuccessfully)
            {
                failure = call.Result;
                return WaitEnd.Done;
            }

            abandoned.Cancel();
            return hang.IsCompleted ? WaitEnd.Hung : WaitEnd.TooLong;
        }
        catch (OperationCanceledException)
        {
            return WaitEnd.TooLong;
        }
    }

    /// <summary>Called by the running call after each of its steps.</summary>
    public void NoteProgress()
    {
        lock (_gate)
        {
            _running?.Watchdog?.Change(HangsAfter, HangsAfter);
            EndHang();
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
        var running = new RunningCall(time.GetTimestamp());
        _running = running;
        try
        {
            using ITimer watchdog = time.CreateGuardedTimer(_ => BeginHang(running, hangs), null, HangsAfter, HangsAfter);
            running.Watchdog = watchdog;
            return call();
        }
        catch (Exception exception)
        {
            return exception;
        }
        finally
        {
            lock (_gate)
            {
                _running = null;
                EndHang();
            }
        }
    }

    /// <summary>Reports first, so that a caller that fails finds the reason in the log.</summary>
    private void BeginHang(RunningCall call, Action hangs)
    {
        call.HasHung = true;
        hangs();
        lock (_gate)
        {
            if (_running == call)
            {
                _hang.TrySetResult();
            }
        }
    }

    private void EndHang()
    {
        if (_hang.Task.IsCompleted)
        {
            _hang = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private sealed class RunningCall(long began)
    {
        public long Began => began;

        public ITimer? Watchdog { get; set; }

        public bool HasHung
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}

/// <summary>How a wait for the key folder has ended.</summary>
internal enum WaitEnd
{
    Done,

    /// <summary>The call, or an earlier one, has made no progress for <see cref="FolderWorker.HangsAfter"/>.</summary>
    Hung,

    /// <summary>The calls have made progress, but <see cref="FolderWorker.LongestWait"/> has passed.</summary>
    TooLong,
}
