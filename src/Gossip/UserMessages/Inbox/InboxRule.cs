namespace Gossip.UserMessages.Inbox;

/// <summary>
/// What the inbox does with a broadcast that arrives, depending on its free room and on whether the application still reads.
/// </summary>
internal enum InboxVerdict
{
    /// <summary>The inbox has room, so the broadcast is accepted.</summary>
    Take,

    /// <summary>The inbox is full, so the broadcast is held until there is room. Its sender gets no acknowledgement until then.</summary>
    Hold,

    /// <summary>
    /// The inbox is full, and no more broadcasts can be held. This one is not accepted, so its sender waits and sends it again.
    /// </summary>
    Refuse,

    /// <summary>
    /// The inbox is full, and the application has stopped reading. The broadcast is acknowledged and relayed, but not delivered on this
    /// node.
    /// </summary>
    Drop,
}

/// <summary>
/// Decides what happens to broadcasts when the inbox is full. Their senders are made to wait while the application (the reader) takes
/// messages, however slowly. Once it has stopped, broadcasts are dropped instead. Has no I/O or clock.
/// </summary>
/// <param name="patience">
/// A reader has stopped once it has taken nothing while senders waited for this long. It counts as reading again when it has caught up,
/// or has read for as long. With less, two loops that await each other's inboxes would take one message in each such time.
/// </param>
internal sealed class InboxRule(TimeSpan patience)
{
    /// <summary>
    /// The maximum number of broadcasts that are held while they wait for room in a full inbox. A held one keeps its place in line, which
    /// one that is refused and sent again would lose to messages from streams.
    /// </summary>
    public const int MostHeld = 64;

    /// <summary>
    /// The age of the oldest unread message at which the application counts as far behind, so that superseded values of keyed broadcasts
    /// are skipped. It is longer than the usual bursts and pauses of a reader that keeps up.
    /// </summary>
    private static readonly TimeSpan s_farBehind = TimeSpan.FromSeconds(3);

    private TimeSpan _waited;
    private TimeSpan? _lastWait;
    private TimeSpan? _lastTake;
    private TimeSpan _readsSince;

    public bool HasStopped { get; private set; }

    /// <summary>
    /// Returns whether to take, hold, refuse or drop a broadcast; also used for a sender that asks whether it must go on waiting. Without
    /// room, it adds up how long senders have waited, and marks the reader as stopped when that is too long.
    /// </summary>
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

    /// <summary>
    /// Whether the application has stopped reading, or lags by 3 s or more. Unread broadcasts are then skipped if a newer one with the same
    /// key has arrived.
    /// </summary>
    /// <param name="longestWait">The age of the oldest unread message.</param>
    public bool IsFarBehind(TimeSpan longestWait) => HasStopped || longestWait >= s_farBehind;

    /// <summary>
    /// Records that the application has taken a message from the inbox, which resets the time that senders have waited. A reader that had
    /// stopped counts as reading again once it has kept taking messages for long enough.
    /// </summary>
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

    /// <summary>
    /// Records that the application has found the inbox empty. It no longer counts as stopped, and the time that senders have waited is
    /// reset.
    /// </summary>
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
