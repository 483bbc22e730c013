using Gossip.Scheduling;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// Tells the health check and the log whether the store fails. The <see cref="EpochTracker"/> reads from it all the time, but a store can
/// answer reads and refuse writes. So after a write has failed or hangs, this makes trial writes until one succeeds. A key that the store
/// refuses is no failure.
/// </summary>
/// <param name="epochs">The tracker of the epoch.</param>
/// <param name="tryWriting">Makes a trial write.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed class StoreHealth(EpochTracker epochs, Func<CancellationToken, Task> tryWriting, TimeProvider time, StoreLog log)
{
    /// <summary>After a pause of this process, a call is late although the store works. It then ends within so many polls.</summary>
    private const int PollsToConfirm = 4;
    private const long NoWrite = long.MinValue;

    /// <summary>A call that takes longer counts as failed. Redis's client gives up after the same time.</summary>
    private static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BetweenTrials = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Signal _isTrialDue = new();

    /// <summary>Nothing reads what a trial writes, so one that lands late does no harm.</summary>
    private readonly RepeatedCalls _trials = new(time);
    private volatile StoreCall _trial = StoreCall.Succeeded;

    /// <summary>The timestamp of the first write since the last one that the store has taken.</summary>
    private long _writeBegan = NoWrite;

    /// <summary>The worst fault that was logged since the store last worked. Guarded by the lock, as is the next field.</summary>
    private Fault _logged;
    private int _latePolls;

    /// <summary>From the lightest to the worst.</summary>
    private enum Fault
    {
        None,
        RefusesWrites,
        Fails,
    }

    /// <summary>Sentences for the health check; <see langword="null"/> if the store works. Can be read from any thread.</summary>
    public string? Report => FindFault(countsDelay: true) switch
    {
        (Fault.Fails, var reason) => $"The backing store of the distributed cache fails. {reason}",
        (Fault.RefusesWrites, var reason) => $"The backing store of the distributed cache takes no writes. {reason}",
        _ => null,
    };

    public void NoteWrite() => Interlocked.CompareExchange(ref _writeBegan, time.GetTimestamp(), NoWrite);

    public void NoteWritten() => Volatile.Write(ref _writeBegan, NoWrite);

    public void NoteFailedWrite()
    {
        Volatile.Write(ref _writeBegan, NoWrite);
        _isTrialDue.Set();
    }

    /// <summary>Looks for calls that hang, and logs each fault once. It follows the tracker's polls, so it needs no timer.</summary>
    public void Observe()
    {
        if (Volatile.Read(ref _writeBegan) is not NoWrite and var began && IsLate(began))
        {
            NoteFailedWrite();
        }

        lock (_gate)
        {
            _latePolls = IsLate(epochs.LastCall.RunsSince) || IsLate(_trial.RunsSince) ? _latePolls + 1 : 0;
            (Fault fault, string reason) = FindFault(countsDelay: _latePolls >= PollsToConfirm);
            bool hasRecovered = fault == Fault.None && _logged != Fault.None;
            if (fault > _logged || hasRecovered)
            {
                _logged = fault;
                Log(fault, reason);
            }
        }
    }

    /// <summary>Makes one trial at a time. Has no timer while all writes succeed.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            if (_trial == StoreCall.Succeeded)
            {
                await _isTrialDue.WaitAsync(stopping).ConfigureAwait(false);
            }

            await TryAsync(stopping).ConfigureAwait(false);
            Observe();
            await Task.Delay(BetweenTrials, time, stopping).ConfigureAwait(false);
        }
    }

    private async Task TryAsync(CancellationToken stopping)
    {
        _trial = _trial with { RunsSince = time.GetTimestamp() };
        try
        {
            await _trials.RunAsync(tryWriting, stopping).ConfigureAwait(false);
            _trial = StoreCall.Succeeded;
        }
        catch (Exception exception)
        {
            stopping.ThrowIfCancellationRequested();
            _trial = new StoreCall(exception.Message);
        }
    }

    private void Log(Fault fault, string reason)
    {
        switch (fault)
        {
            case Fault.Fails:
                log.Failed(reason);
                break;
            case Fault.RefusesWrites:
                log.RefusesWrites(reason);
                break;
            default:
                log.Recovered();
                break;
        }
    }

    private (Fault Fault, string Reason) FindFault(bool countsDelay)
    {
        if (FindFailure(epochs.LastCall, countsDelay) is { } failure)
        {
            return (Fault.Fails, failure);
        }

        return FindFailure(_trial, countsDelay) is { } refusal ? (Fault.RefusesWrites, refusal) : (Fault.None, "");
    }

    private string? FindFailure(StoreCall call, bool countsDelay) => countsDelay && call.RunsSince is { } since && IsLate(since)
        ? $"It has not answered for {time.GetElapsedTime(since).TotalSeconds:0} s."
        : call.Failure;

    private bool IsLate(long? began) => began is { } since && time.GetElapsedTime(since) > LongestCall;
}

/// <summary>The state of a call to the store that is made again and again, one at a time.</summary>
/// <param name="Failure">Why the last call that has ended has failed; <see langword="null"/> if it has not.</param>
/// <param name="RunsSince">The timestamp at which the next one began, while it is under way.</param>
internal sealed record StoreCall(string? Failure, long? RunsSince = null)
{
    public static readonly StoreCall Succeeded = new(Failure: null);
}
