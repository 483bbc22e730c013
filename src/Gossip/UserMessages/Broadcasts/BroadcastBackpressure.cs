using Gossip.Scheduling;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Delays the outcome of this node's broadcasts that are too far ahead of a member that is catching up, as the window of TCP stops a
/// writer. Otherwise their callers would send on, and displace what that member still lacks. Only the callers wait: the broadcasts
/// themselves are sent and kept like any other. Guarded by <see cref="Outbox.Gate"/>.
/// </summary>
internal sealed class BroadcastBackpressure
{
    /// <summary>How far callers may be ahead, in bytes. The rest of the memory is for the times in which the member is silent.</summary>
    public const int WindowBytes = BroadcastHistory.MostLackedBytes - BroadcastHistory.MostBytes;

    private readonly Queue<(KeptBroadcast Broadcast, TaskCompletionSource<BroadcastOutcome> Caller)> _waiting = [];

    /// <summary>The <see cref="KeptBroadcast.Offset"/> from which callers wait.</summary>
    private long _windowEnd = long.MaxValue;

    /// <summary>The number of callers that wait.</summary>
    public int Count => _waiting.Count;

    /// <summary>The size of their broadcasts.</summary>
    public long Bytes { get; private set; }

    /// <summary>The member for which callers waited when the window was last moved.</summary>
    public Member? AwaitedMember { get; private set; }

    /// <summary>Tells a caller the outcome of its broadcast: now, or when the window has reached that broadcast.</summary>
    public void Answer(TaskCompletionSource<BroadcastOutcome> caller, KeptBroadcast broadcast)
    {
        if (broadcast.Outcome != BroadcastOutcome.Sent || broadcast.Offset < _windowEnd)
        {
            caller.Answer(broadcast.Outcome);
            return;
        }

        _waiting.Enqueue((broadcast, caller));
        Bytes += broadcast.Size;
    }

    /// <summary>
    /// Begins the window at the member that is furthest behind, among those that are catching up. Without one, no caller waits.
    /// </summary>
    /// <returns>When to call again, because that member may have fallen silent.</returns>
    public TimeSpan MoveWindow(List<Feed> feeds, TimeSpan now)
    {
        Feed? last = FindFurthestBehind(feeds, now);
        _windowEnd = last is null ? long.MaxValue : last.History.OffsetFrom(last.Complete) + WindowBytes;
        while (Count > 0 && _waiting.Peek().Broadcast.Offset < _windowEnd)
        {
            AnswerOldest();
        }

        AwaitedMember = Count > 0 ? last!.Member : null;
        return last?.FindEndOfCatchingUp() ?? TimeSpan.MaxValue;
    }

    /// <summary>Answers the oldest callers, until at most this many wait.</summary>
    public void LimitTo(int count)
    {
        while (Count > Math.Max(count, 0))
        {
            AnswerOldest();
        }
    }

    private static Feed? FindFurthestBehind(List<Feed> feeds, TimeSpan now)
    {
        Feed? last = null;
        foreach (Feed feed in feeds)
        {
            bool isCatchingUp = feed.FindEndOfCatchingUp() > now;
            if (isCatchingUp && feed.Complete < (last?.Complete ?? long.MaxValue))
            {
                last = feed;
            }
        }

        return last;
    }

    private void AnswerOldest()
    {
        (KeptBroadcast broadcast, TaskCompletionSource<BroadcastOutcome> caller) = _waiting.Dequeue();
        Bytes -= broadcast.Size;
        caller.Answer(BroadcastOutcome.Sent);
    }
}
