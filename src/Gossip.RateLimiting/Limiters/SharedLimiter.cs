using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;

namespace Gossip.RateLimiting.Limiters;

/// <summary>
/// What the limiters of all kinds do alike: queueing, statistics, idleness and disposal. The count and the queue of a key are elsewhere, so any
/// number of limiters can share them.
/// </summary>
internal abstract class SharedLimiter(Key key, Policy policy, Queues queues, TimeProvider time) : RateLimiter
{
    private CancellationTokenSource? _disposal;
    private bool _isDisposed;
    private long _lastUse = time.GetTimestamp();
    private int _deciding;
    private int _leases;
    private long _granted;
    private long _refused;

    /// <summary>
    /// Whether only a partition has this limiter, and no chain. The framework then may drop it as soon as no request uses it, so that a flood of
    /// keys takes no memory. It also works after its disposal, because a request can arrive as it is dropped.
    /// </summary>
    public bool IsPartition { get; init; }

    /// <summary>The framework drops a whole chain by this, with the counts of its other members.</summary>
    public sealed override TimeSpan? IdleDuration
    {
        get
        {
            lock (Gate)
            {
                TimeSpan unused = time.GetElapsedTime(_lastUse);
                if (_deciding > 0 || (_leases > 0 && unused < LongestLease))
                {
                    return null;
                }

                return IsPartition ? TimeSpan.MaxValue : unused >= BusyFor ? unused - BusyFor : null;
            }
        }
    }

    /// <summary>Guards the state of this class and the derived one.</summary>
    protected Lock Gate { get; } = new();

    /// <summary>How long a lease that is not disposed keeps the limiter in use.</summary>
    protected abstract TimeSpan LongestLease { get; }

    /// <summary>How long permits stay in use after the latest decision.</summary>
    protected abstract TimeSpan BusyFor { get; }

    /// <summary>The free permits by the latest decision; <see langword="null"/> if that is not known.</summary>
    protected abstract int? Available { get; }

    public sealed override RateLimiterStatistics? GetStatistics()
    {
        long queued = queues.CountPermits(key);
        lock (Gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return Available is not { } available ? null : new RateLimiterStatistics
            {
                CurrentAvailablePermits = available,
                CurrentQueuedCount = queued,
                TotalSuccessfulLeases = _granted,
                TotalFailedLeases = _refused,
            };
        }
    }

    /// <summary>Must not block, and so cannot ask the owner. The middleware continues with <see cref="RateLimiter.AcquireAsync"/>.</summary>
    protected sealed override RateLimitLease AttemptAcquireCore(int permitCount)
    {
        Check(permitCount);
        return Lease.Undecided;
    }

    protected sealed override ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        var question = new Question(key, policy.Rule, permitCount) { Waits = permitCount > 0 && permitCount <= policy.QueueLimit };
        CancellationToken disposal;
        lock (Gate)
        {
            Check(permitCount);
            disposal = question.Waits ? (_disposal ??= new CancellationTokenSource()).Token : default;
            _deciding++;
        }

        return AcquireAsync(question, disposal, cancellationToken);
    }

    /// <summary>Notes a decision, under the <see cref="Gate"/>.</summary>
    /// <param name="decision">The decision.</param>
    /// <param name="release">What the disposal of the lease calls.</param>
    protected abstract Lease CreateLease(Decision decision, Action? release);

    /// <summary>Called when a granted lease is disposed.</summary>
    protected virtual void Release(int permits)
    {
        lock (Gate)
        {
            _leases--;
        }
    }

    /// <summary>Begins the idle time again. Call it under the <see cref="Gate"/>.</summary>
    protected void NoteUse() => _lastUse = time.GetTimestamp();

    /// <summary>Refuses the requests that wait in the queue.</summary>
    protected sealed override void Dispose(bool disposing)
    {
        CancellationTokenSource? disposal;
        lock (Gate)
        {
            (disposal, _disposal, _isDisposed) = (_disposal, null, !IsPartition);
        }

        disposal?.Cancel();
        base.Dispose(disposing);
    }

    private void Check(int permitCount)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(permitCount, policy.Rule.Limit);
        ObjectDisposedException.ThrowIf(_isDisposed, this);
    }

    private async ValueTask<RateLimitLease> AcquireAsync(Question question, CancellationToken disposal, CancellationToken cancellationToken)
    {
        Decision decision;
        try
        {
            decision = await queues.DecideAsync(question, policy, disposal, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            lock (Gate)
            {
                _deciding--;
            }

            throw;
        }

        lock (Gate)
        {
            _deciding--;
            (_leases, _granted, _refused) = decision.IsGranted ? (_leases + 1, _granted + 1, _refused) : (_leases, _granted, _refused + 1);
            NoteUse();
            return CreateLease(decision, decision.IsGranted ? () => Release(question.Permits) : null);
        }
    }
}
