namespace Gossip.UserMessages.Inbox;

/// <summary>What happens to a broadcast that arrives.</summary>
internal enum InboxVerdict
{
    /// <summary>The inbox has room.</summary>
    Take,

    /// <summary>It waits for room, and its sender for the confirmation.</summary>
    Hold,

    /// <summary>Enough broadcasts wait already. Its sender waits, and repeats it.</summary>
    Refuse,

    /// <summary>The reader has stopped. The broadcast is confirmed and relayed, and is lost here.</summary>
    Drop,
}

/// <summary>
/// The rule for a full inbox: senders wait for a reader that reads, however slowly, and not for one that has stopped. Has no I/O or clock.
/// </summary>
/// <param name="patience">
/// A reader has stopped once it has taken nothing while senders waited for this long. It counts as reading again when it has caught up,
/// or has read for as long. With less, two loops that await each other's inboxes would take one message in each such time.
/// </param>
internal sealed class InboxRule(TimeSpan patience)
{
    /// <summary>This many broadcasts may wait for room. They keep their turn, which a repeated one would lose to streams.</summary>
    public const int MostHeld = 64;

    /// <summary>Longer than the usual bursts and stalls of a reader that keeps up.</summary>
    private static readonly TimeSpan s_farBehind = TimeSpan.FromSeconds(3);

    private TimeSpan _waited;
    private TimeSpan? _lastWait;
    private TimeSpan? _lastTake;
    private TimeSpan _readsSince;

    public bool HasStopped { get; private set; }

    /// <summary>Decides about a broadcast, or about a sender that asks whether it must go on waiting.</summary>
    /// <param name="hasRoom">Whether the inbox has room for it.</param>
    /// <param name="held">The number of broadcasts that wait before the inbox.</param>
    /// <param name="now">The time.</param>
    public InboxVerdict Decide(bool hasRoom, int held, TimeSpan now)
    {
        if (hasRoom)
        {
            return InboxVerdict.Take;
        }

        // Senders ask often. After a long gap none has waited, or the whole process was paused.
        TimeSpan gap = now - (_lastWait ?? now);
        _waited += gap < patience / 4 ? gap : patience / 4;
        _lastWait = now;
        if (HasStopped || _waited >= patience)
        {
            HasStopped = true;
            return InboxVerdict.Drop;
        }

        return held < MostHeld ? InboxVerdict.Hold : InboxVerdict.Refuse;
    }

    /// <summary>Whether the reader should skip older values of keys.</summary>
    /// <param name="longestWait">The age of the oldest unread message.</param>
    public bool IsFarBehind(TimeSpan longestWait) => HasStopped || longestWait >= s_farBehind;

    /// <summary>The reader has taken a message.</summary>
    public void Took(TimeSpan now)
    {
        if (_lastTake is null || now - _lastTake >= patience)
        {
            _readsSince = now;
        }

        _lastTake = now;
        EndWait();
        if (now - _readsSince >= patience)
        {
            HasStopped = false;
        }
    }

    /// <summary>The reader has asked for a message, and there was none.</summary>
    public void CaughtUp()
    {
        EndWait();
        HasStopped = false;
    }

    private void EndWait()
    {
        _waited = TimeSpan.Zero;
        _lastWait = null;
    }
}
