using Gossip.Messaging.Calls;
using Gossip.Messaging.Entries;
using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

/// <summary>
/// The application's calls that wait on one map: until this copy has caught up, and until the others have confirmed a write. The writes of
/// one key take effect here in the order of the calls. Their confirmations overlap.
/// </summary>
internal sealed class MapCalls(MapReplica replica, TimeProvider time, CallerBoundary boundary, bool isSimulated)
{
    private readonly CallOrder _order = new();

    private TimeSpan Timeout => replica.Options.CatchUpTimeout;

    /// <summary>Writes an entry, and waits for its confirmation.</summary>
    public ValueTask SetAsync(string key, byte[] value, bool isOwned, Lifetime? life, bool isMarked, CancellationToken cancellationToken) =>
        MayWrite(key)
            ? WaitForConfirmationAsync(replica.Set(key, value, isOwned, life, isMarked), cancellationToken)
            : SetLaterAsync(key, value, isOwned, life, isMarked, cancellationToken);

    /// <summary>Removes an entry of a map with confirmed writes, and waits for its confirmation.</summary>
    /// <returns>Whether there was an entry to remove.</returns>
    public async ValueTask<bool> RemoveAsync(string key, CancellationToken cancellationToken)
    {
        bool wasHere = false;
        if (MayWrite(key))
        {
            await WaitForConfirmationAsync(Remove(), cancellationToken);
        }
        else
        {
            await WriteLaterAsync(key, Remove, cancellationToken);
        }

        return wasHere;

        TaskCompletionSource? Remove()
        {
            wasHere = replica.Remove(key, out TaskCompletionSource? confirmed);
            return confirmed;
        }
    }

    /// <summary>
    /// The bare task of a completion runs no caller inside the library, and wakes a blocked one without the thread pool. A simulation
    /// cannot use it, because <see cref="Task.WhenAll(Task[])"/> over such tasks continues on the pool.
    /// </summary>
    public ValueTask WaitForConfirmationAsync(TaskCompletionSource? confirmed, CancellationToken cancellationToken)
    {
        if (confirmed is null)
        {
            return default;
        }

        return cancellationToken.CanBeCanceled || isSimulated
            ? boundary.CallAsync(
                static call => new ValueTask(call.Done.AwaitAsync(call.Token)), (Done: confirmed, Token: cancellationToken))
            : new ValueTask(confirmed.Task);
    }

    /// <summary>Carries out the writes whose wait is over, although their callers have not woken yet.</summary>
    public void ApplyDueWrites() => _order.AdvanceAll();

    /// <summary>Waits until this copy may be used.</summary>
    public ValueTask CatchUpAsync(CancellationToken cancellationToken) => CatchUpAsync(time.GetTimestamp(), cancellationToken);

    /// <summary>Blocks until this copy may be used.</summary>
    public void CatchUp() => ThrowUnless(replica.CaughtUp.Until(IsDoneWaiting, Timeout, time));

    /// <summary>A copy that is behind would not know which version a write replaces.</summary>
    private bool MayWrite(string key) => !_order.HasWaiting(key) && replica.IsUsable;

    private ValueTask SetLaterAsync(
        string key, byte[] value, bool isOwned, Lifetime? life, bool isMarked, CancellationToken cancellationToken)
    {
        long start = replica.Clock.Age;
        return boundary.CallAsync(token => WriteLaterAsync(key, Set, token), cancellationToken);

        TaskCompletionSource? Set() => replica.Set(key, value, isOwned, life?.LeftAt(replica.Clock.Age - start), isMarked);
    }

    private async ValueTask WriteLaterAsync(string key, Func<TaskCompletionSource?> write, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        TaskCompletionSource? confirmed = null;
        await _order.RunAsync(key, TryWrite, _ => CatchUpAsync(began, cancellationToken), cancellationToken);
        await WaitForConfirmationAsync(confirmed, cancellationToken);

        bool TryWrite()
        {
            if (!replica.IsUsable)
            {
                return false;
            }

            confirmed = write();
            return true;
        }
    }

    private async ValueTask CatchUpAsync(long began, CancellationToken cancellationToken)
    {
        TimeSpan left = Timeout - time.GetElapsedTime(began);
        ThrowUnless(left > TimeSpan.Zero && await replica.CaughtUp.UntilAsync(IsDoneWaiting, left, time, cancellationToken));
    }

    private bool IsDoneWaiting() => replica.IsUsable || replica.HasEnded;

    private void ThrowUnless(bool isDone)
    {
        MessengerGuard.ThrowIfStopped(replica.HasEnded);
        if (!isDone)
        {
            throw new MapBehindException(
                $"This copy of the map '{replica.Name}' may lack writes of other members, and has not caught up within "
                + $"{Timeout.TotalSeconds} s ({nameof(ReplicatedMapOptions.CatchUpTimeout)}). {replica.BehindReason}");
        }
    }
}
