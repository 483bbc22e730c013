using Gossip.Scheduling;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// A token for the wait for a receipt. A message that is written may still lie in this machine's socket, behind the others of its lane. So
/// the wait times out only when the destination has accepted none of them for a whole timeout.
/// </summary>
internal sealed class ReceiptTimeout : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly SendLane _lane;
    private readonly TimeSpan _timeout;
    private readonly ITimer _timer;

    public ReceiptTimeout(SendLane lane, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _lane = lane;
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
        TimeSpan left = _timeout - _lane.SinceProgress;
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
