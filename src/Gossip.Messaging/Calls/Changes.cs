using Gossip.Scheduling;

namespace Gossip.Messaging.Calls;

/// <summary>Lets callers wait for a condition without polling. The owner of the state calls <see cref="Announce"/> after each change.</summary>
internal sealed class Changes
{
    private readonly Lock _gate = new();
    private readonly HashSet<TaskCompletionSource> _waiting = [];

    /// <summary>Makes all callers look at their conditions again. Can be called from any thread, also under a lock.</summary>
    public void Announce()
    {
        lock (_gate)
        {
            foreach (TaskCompletionSource waiting in _waiting)
            {
                waiting.TrySetResult();
            }
        }
    }

    /// <summary>Waits until the condition holds.</summary>
    public async ValueTask UntilAsync(Func<bool> condition, CancellationToken cancellationToken)
    {
        while (!condition())
        {
            TaskCompletionSource changed = Completions.New();
            lock (_gate)
            {
                _waiting.Add(changed);
            }

            try
            {
                // It may have changed before this wait was added.
                await (condition() ? Task.CompletedTask : changed.AwaitAsync(cancellationToken));
            }
            finally
            {
                lock (_gate)
                {
                    _waiting.Remove(changed);
                }
            }
        }
    }

    /// <summary>Blocks the thread until the condition holds, but not for longer than the timeout.</summary>
    /// <returns>Whether the condition holds.</returns>
    public bool Until(Func<bool> condition, TimeSpan timeout, TimeProvider time)
    {
        long start = time.GetTimestamp();
        for (bool hasChanged = true; hasChanged && !condition();)
        {
            TaskCompletionSource changed = Completions.New();
            lock (_gate)
            {
                _waiting.Add(changed);
            }

            // Needs no timer, whose callback would wait for a thread. The pool adds threads quickly for those that wait for a task.
            hasChanged = condition() || (timeout - time.GetElapsedTime(start) is { Ticks: > 0 } rest && changed.Task.Wait(rest));
            lock (_gate)
            {
                _waiting.Remove(changed);
            }
        }

        return condition();
    }

    /// <summary>Waits until the condition holds, but not for longer than the timeout.</summary>
    /// <returns>Whether the condition holds.</returns>
    public async ValueTask<bool> UntilAsync(Func<bool> condition, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            await UntilAsync(condition, deadline.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return condition();
        }
    }
}
