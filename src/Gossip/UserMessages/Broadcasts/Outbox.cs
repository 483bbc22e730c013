using System.Diagnostics;
using Gossip.Dissemination;
using Gossip.Scheduling;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// The broadcasts that this node sends. Each is pushed to the members that answer offers, and gossiped if there are others. It leaves the
/// queue when both have ended, and then stays in a history for repair. Callers hold <see cref="Gate"/>.
/// </summary>
internal sealed class Outbox
{
    private readonly GossipOptions _options;
    private readonly TransmitLimitedQueue _gossip;
    private readonly long _started;
    private readonly Action<KeptBroadcast> _release;
    private readonly LinkedList<KeptBroadcast> _queued = [];
    private readonly Dictionary<ulong, KeptBroadcast> _bySeries = [];
    private int _dropped;

    public Outbox(GossipOptions options, TransmitLimitedQueue gossip)
    {
        _options = options;
        _gossip = gossip;
        _started = options.TimeProvider.GetTimestamp();
        _release = Release;

        // Long enough for a lost relay to become suspect, so that the rings pass it by.
        TimeSpan retention = TimeSpan.FromSeconds(Math.Clamp(30 * options.ProbeInterval.TotalSeconds, 30, 300));
        Own = new BroadcastHistory(retention);
        Relayed = new BroadcastHistory(retention);
    }

    /// <summary>The lock of the gossip queue, which calls back while it holds it.</summary>
    public Lock Gate => _gossip.Gate;

    /// <summary>Wakes the <see cref="BroadcastPusher"/>.</summary>
    public Signal Changed { get; } = new();

    public BroadcastHistory Own { get; }

    public BroadcastHistory Relayed { get; }

    public ReplacementLog Replacements { get; } = new();

    public BroadcastBackpressure Backpressure { get; } = new();

    /// <summary>The time since the start of the node, in which all parts of this folder count.</summary>
    public TimeSpan Now => _options.TimeProvider.GetElapsedTime(_started);

    public int Count => _queued.Count + Backpressure.Count;

    public KeptBroadcast? Oldest => _queued.First?.Value;

    public bool IsEmpty => Count == 0 && Own.IsEmpty && Relayed.IsEmpty;

    /// <summary>Queues a broadcast, which replaces the one with its key.</summary>
    /// <param name="broadcast">The broadcast.</param>
    /// <param name="needsGossip">Whether some members are reached only by gossip.</param>
    public void Add(KeptBroadcast broadcast, bool needsGossip)
    {
        Debug.Assert(Gate.IsHeldByCurrentThread, "The outbox is locked.");
        if (broadcast.Series is { } series)
        {
            if (_bySeries.TryGetValue(series, out KeptBroadcast? older))
            {
                Withdraw(older, BroadcastOutcome.Replaced);
            }

            _bySeries[series] = broadcast;
        }

        broadcast.Added = Now;
        broadcast.Queued = _queued.AddLast(broadcast);
        if (IsPushed(broadcast))
        {
            HistoryOf(broadcast).Add(broadcast);
        }

        if (needsGossip || !IsPushed(broadcast))
        {
            Gossip(broadcast);
        }
    }

    /// <summary>Returns the queued broadcasts before one, with their encoded bytes.</summary>
    public List<(KeptBroadcast Broadcast, byte[] Message)> FindOlder(KeptBroadcast newer) =>
    [
        .. _queued.TakeWhile(older => older != newer && older.Added <= newer.Added)
            .Select(older => (older, older.Message ?? older.Gossiping!.Message)),
    ];

    /// <summary>Stops sending and repairing a broadcast.</summary>
    public void Withdraw(KeptBroadcast broadcast, BroadcastOutcome outcome)
    {
        broadcast.IsWithdrawn = true;
        broadcast.Outcome = outcome;
        broadcast.Message = null;
        if (broadcast.Gossiping is { } gossiping)
        {
            _gossip.Replace(gossiping);
        }

        EndPush(broadcast);
    }

    /// <summary>Withdraws the oldest broadcasts until at most this many are queued.</summary>
    /// <returns>How many of them were this node's own.</returns>
    public int Prune(int maximum)
    {
        Backpressure.LimitTo(maximum - _queued.Count);
        int own = 0;
        while (Count > maximum)
        {
            own += Oldest!.Source is null ? 1 : 0;
            Withdraw(Oldest, BroadcastOutcome.Dropped);
        }

        return own;
    }

    /// <summary>Applies the limits. Pushes and gossip have a depth each, so that slow gossip costs the other members nothing.</summary>
    public void Trim()
    {
        int depth = _options.Limits.BroadcastQueueDepth;
        _gossip.Prune(depth);
        while (Own.Pushing.Count + Relayed.Pushing.Count > depth)
        {
            if (Relayed.Pushing.First is { } relayed)
            {
                EndPush(relayed.Value); // no caller waits for it, and repair still offers it
            }
            else
            {
                Release(Own.Pushing.First!.Value);
            }
        }

        // Callers that do not await their calls cannot be slowed, so a waiting one gives up its place before anything is dropped.
        Backpressure.LimitTo(depth - Own.Pushing.Count);

        TimeSpan now = Now;
        Own.Trim(now, _release, queuedBytes: Backpressure.Bytes);
        Relayed.Trim(now, _release);
        Replacements.Trim(Math.Min(FirstReplacerOf(Own), FirstReplacerOf(Relayed)), Own.ExtraBytes + Relayed.ExtraBytes);
    }

    /// <summary>Gives up the broadcasts of a history that no member confirms.</summary>
    public void Expire(BroadcastHistory history) => history.Expire(Now, _release);

    /// <summary>Frees the bytes of a broadcast. Members that lack it learn from an offer that it is gone.</summary>
    public void Release(KeptBroadcast broadcast)
    {
        if (broadcast.Pushing is not null)
        {
            CountAsDropped(broadcast);
        }

        broadcast.Message = null;
        EndPush(broadcast);
    }

    /// <summary>Stops waiting for confirmations of a broadcast.</summary>
    public void EndPush(KeptBroadcast broadcast)
    {
        HistoryOf(broadcast).EndPush(broadcast, Now);
        Settle(broadcast);
    }

    /// <summary>Sends a broadcast by random gossip too, unless that is under way or the broadcast was dropped.</summary>
    public void Gossip(KeptBroadcast broadcast)
    {
        if (broadcast is { Gossiping: null, Outcome: BroadcastOutcome.Sent, Message: { } message })
        {
            broadcast.Gossiping = _gossip.Enqueue(
                key: null, message, ended: outcome => EndGossip(broadcast, outcome), isRelayed: broadcast.Source is not null);
        }
    }

    /// <summary>Gossips the broadcasts from a position on, for a member that has turned out to answer no offers.</summary>
    public void GossipFrom(BroadcastHistory history, long start)
    {
        history.GossipStart = Math.Min(history.GossipStart, start);
        for (long position = Math.Max(start, history.Start); position < history.End; position++)
        {
            Gossip(history[position]);
        }
    }

    /// <summary>Ends the gossip of confirmed broadcasts before a position, because all members answer offers by now.</summary>
    public void EndGossipBefore(BroadcastHistory history, long end)
    {
        for (history.GossipStart = Math.Max(history.GossipStart, history.Start); history.GossipStart < end; history.GossipStart++)
        {
            if (history[history.GossipStart] is { IsConfirmed: true, Gossiping: { } gossiping })
            {
                _gossip.Replace(gossiping);
            }
        }
    }

    /// <summary>Returns how many broadcasts a limit has dropped since the last call.</summary>
    public int TakeDropped() => Interlocked.Exchange(ref _dropped, 0);

    private long FirstReplacerOf(BroadcastHistory history) =>
        history.Start < history.End ? history[history.Start].FirstReplacer : Replacements.End;

    private bool IsPushed(KeptBroadcast broadcast) =>
        broadcast.Number != 0 && _options.Rules.PushBroadcasts && _options.GossipInterval > TimeSpan.Zero;

    private BroadcastHistory HistoryOf(KeptBroadcast broadcast) => broadcast.Source is null ? Own : Relayed;

    private void EndGossip(KeptBroadcast broadcast, BroadcastOutcome outcome)
    {
        bool isGivenUp = broadcast.Gossiping is { IsStranded: true } && _options.ProbeInterval == TimeSpan.Zero;
        broadcast.Gossiping = null;
        if (outcome == BroadcastOutcome.Dropped && isGivenUp)
        {
            broadcast.Outcome = outcome; // the gossiper reports it, with its cause
        }
        else if (outcome == BroadcastOutcome.Dropped)
        {
            CountAsDropped(broadcast);
        }
        else if (outcome == BroadcastOutcome.NoMembers && broadcast is { Source: null, IsConfirmed: false })
        {
            // The caller may send it again, so repair must not.
            Withdraw(broadcast, outcome);
        }

        if (!IsPushed(broadcast))
        {
            broadcast.Message = null;
        }

        Settle(broadcast);
        Changed.Set();
    }

    private void CountAsDropped(KeptBroadcast broadcast)
    {
        if (broadcast.Outcome == BroadcastOutcome.Sent)
        {
            broadcast.Outcome = BroadcastOutcome.Dropped;
            Interlocked.Increment(ref _dropped);
        }
    }

    /// <summary>Tells the caller once a broadcast is no longer sent, and forgets its key once it is no longer kept either.</summary>
    private void Settle(KeptBroadcast broadcast)
    {
        Debug.Assert(Gate.IsHeldByCurrentThread, "The outbox is locked.");
        if (broadcast is { Pushing: null, Gossiping: null, Queued: { } place })
        {
            _queued.Remove(place);
            broadcast.Queued = null;
        }

        if (broadcast is { Queued: null, Ended: { } caller })
        {
            broadcast.Ended = null;
            Backpressure.Answer(caller, broadcast);
        }

        if (broadcast is { Queued: null, Message: null, Series: { } series } && _bySeries.GetValueOrDefault(series) == broadcast)
        {
            _bySeries.Remove(series);
        }
    }
}
