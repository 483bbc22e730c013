using Gossip.Scheduling;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// Tells the health check whether the store fails. The <see cref="EpochTracker"/> reads from it all the time, but a store can answer reads
/// and refuse writes. So after a write has failed, this makes trial writes until one succeeds. A key that the store refuses is no failure.
/// </summary>
/// <param name="epochs">The tracker of the epoch.</param>
/// <param name="tryWriting">Makes a trial write.</param>
/// <param name="time">The clock.</param>
internal sealed class StoreHealth(EpochTracker epochs, Func<CancellationToken, Task> tryWriting, TimeProvider time)
{
    /// <summary>A call that takes longer counts as failed. Redis's client gives up after the same time.</summary>
    private static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BetweenTrials = TimeSpan.FromSeconds(1);

    private readonly Signal _isTrialDue = new();
    private volatile StoreCall _trial = StoreCall.Succeeded;

    /// <summary>Sentences for the health check; <see langword="null"/> if the store works. Can be read from any thread.</summary>
    public string? Report
    {
        get
        {
            if (FindFailure(epochs.LastCall) is { } failure)
            {
                return $"The backing store of the distributed cache fails. {failure}";
            }

            return FindFailure(_trial) is { } refusal ? $"The backing store of the distributed cache takes no writes. {refusal}" : null;
        }
    }

    public void NoteFailedWrite() => _isTrialDue.Set();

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
            await Task.Delay(BetweenTrials, time, stopping).ConfigureAwait(false);
        }
    }

    private async Task TryAsync(CancellationToken stopping)
    {
        _trial = _trial with { RunsSince = time.GetTimestamp() };
        try
        {
            // A store need not heed the token.
            await tryWriting(stopping).WaitAsync(stopping).ConfigureAwait(false);
            _trial = StoreCall.Succeeded;
        }
        catch (Exception exception)
        {
            stopping.ThrowIfCancellationRequested();
            _trial = new StoreCall(exception.Message);
        }
    }

    private string? FindFailure(StoreCall call) => call.RunsSince is { } since && time.GetElapsedTime(since) > LongestCall
        ? $"It has not answered for {time.GetElapsedTime(since).TotalSeconds:0} s."
        : call.Failure;
}

/// <summary>The state of a call to the store that is made again and again, one at a time.</summary>
/// <param name="Failure">Why the last call that has ended has failed; <see langword="null"/> if it has not.</param>
/// <param name="RunsSince">The timestamp at which the next one began, while it is under way.</param>
internal sealed record StoreCall(string? Failure, long? RunsSince = null)
{
    public static readonly StoreCall Succeeded = new(Failure: null);
}
