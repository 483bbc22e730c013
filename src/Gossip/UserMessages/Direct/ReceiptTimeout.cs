using Gossip.Scheduling;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Provides the cancellation token that ends the wait for a reliable message's receipt. A message that is written may still lie in this
/// machine's socket, behind others to the same destination. So the token is cancelled only when the destination has accepted no message of
/// the same <see cref="ConnectionLimiter"/> for a whole timeout.
/// </summary>
internal sealed class ReceiptTimeout : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly ConnectionLimiter _limiter;
    private readonly TimeSpan _timeout;
    private readonly ITimer _timer;

    public ReceiptTimeout(ConnectionLimiter limiter, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _limiter = limiter;
        _timeout = timeout;
        _timer = time.CreateGuardedTimer(static wait => ((ReceiptTimeout)wait!).Check(), this, timeout, Timeout.InfiniteTimeSpan);
    }

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        _timer.Dispose();
        _source.Dispose();
    }

    private void Check()
    {
        TimeSpan left = _timeout - _limiter.SinceProgress;
        if (left > TimeSpan.Zero)
        {
            _timer.Change(left, Timeout.InfiniteTimeSpan);
        }
        else
        {
            _source.Cancel();
        }
    }
}
