using System.Runtime.ExceptionServices;
using Gossip.Scheduling;

namespace Gossip.Messaging.Calls;

/// <summary>
/// Makes the calls for one key take effect in the order in which they began. Each call waits by itself, with its own token and timeout.
/// The first that wakes carries out all that can take effect, the oldest first. So a queue empties without a change of thread for each
/// call. It holds only calls that are open. It is thread-safe.
/// </summary>
internal sealed class CallOrder
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedList<Call>> _queues = new(StringComparer.Ordinal);
    private readonly Changes _ended = new();
    private volatile int _waiting;
    private long _begun;

    /// <summary>Whether a call for this key waits. If none does, a new one may take effect without <see cref="RunAsync"/>.</summary>
    public bool HasWaiting(string key)
    {
        if (_waiting == 0)
        {
            return false;
        }

        lock (_gate)
        {
            return _queues.ContainsKey(key);
        }
    }

    /// <summary>Queues a call before it returns, and completes when the call has taken effect.</summary>
    /// <param name="key">The key.</param>
    /// <param name="tryApply">Makes the call take effect, if it can. Called under the lock, also on the threads of other calls.</param>
    /// <param name="wait">Waits until it may succeed. It gets a completion that says when no earlier call is left.</param>
    /// <param name="cancellationToken">Keeps the call from taking effect.</param>
    public async ValueTask RunAsync(
        string key, Func<bool> tryApply, Func<TaskCompletionSource, ValueTask> wait, CancellationToken cancellationToken)
    {
        LinkedListNode<Call> place = Add(key, tryApply, cancellationToken);
        try
        {
            while (!TryEnd(place))
            {
                await wait(place.Value.Turn);
            }
        }
        catch (Exception exception)
        {
            Withdraw(place, exception);
            Advance(key);
        }

        place.Value.Failure?.Throw();
    }

    /// <summary>Carries out all calls that can take effect now.</summary>
    public void AdvanceAll()
    {
        string[] keys;
        lock (_gate)
        {
            keys = [.. _queues.Keys];
        }

        Array.ForEach(keys, Advance);
    }

    /// <summary>Waits for the calls that have begun so far, and not for later ones.</summary>
    /// <returns>Whether all have ended before the token was cancelled.</returns>
    public async ValueTask<bool> DrainAsync(CancellationToken cancellationToken)
    {
        long last = Interlocked.Read(ref _begun);
        try
        {
            await _ended.UntilAsync(() => HaveEnded(last), cancellationToken);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private LinkedListNode<Call> Add(string key, Func<bool> tryApply, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_queues.TryGetValue(key, out LinkedList<Call>? queue))
            {
                queue = [];
                _queues.Add(key, queue);
            }

            _waiting++;
            return queue.AddLast(new Call(key, Interlocked.Increment(ref _begun), tryApply, cancellationToken));
        }
    }

    private bool TryEnd(LinkedListNode<Call> place)
    {
        Advance(place.Value.Key);
        lock (_gate)
        {
            return place.List is null;
        }
    }

    /// <summary>The lock is free between two calls, so that a long queue holds up no other key.</summary>
    private void Advance(string key)
    {
        for (bool hasMore = true; hasMore;)
        {
            lock (_gate)
            {
                hasMore = _queues.TryGetValue(key, out LinkedList<Call>? queue) && TryEndFirst(queue.First!);
            }
        }
    }

    private bool TryEndFirst(LinkedListNode<Call> first)
    {
        Call call = first.Value;
        try
        {
            call.Token.ThrowIfCancellationRequested();
            if (!call.TryApply())
            {
                return false;
            }
        }
        catch (Exception exception)
        {
            call.Failure = ExceptionDispatchInfo.Capture(exception);
        }
        finally
        {
            call.Turn.TrySetResult();
        }

        Remove(first);
        return true;
    }

    /// <summary>A call that another has carried out meanwhile keeps that outcome.</summary>
    private void Withdraw(LinkedListNode<Call> place, Exception reason)
    {
        lock (_gate)
        {
            if (place.List is not null)
            {
                place.Value.Failure = ExceptionDispatchInfo.Capture(reason);
                Remove(place);
            }
        }
    }

    private void Remove(LinkedListNode<Call> place)
    {
        LinkedList<Call> queue = place.List!;
        queue.Remove(place);
        if (queue.Count == 0)
        {
            _queues.Remove(place.Value.Key);
        }

        _waiting--;
        _ended.Announce();
    }

    private bool HaveEnded(long last)
    {
        lock (_gate)
        {
            return _queues.Values.All(queue => queue.First!.Value.Number > last);
        }
    }

    private sealed record Call(string Key, long Number, Func<bool> TryApply, CancellationToken Token)
    {
        public TaskCompletionSource Turn { get; } = Completions.New();

        public ExceptionDispatchInfo? Failure { get; set; }
    }
}
