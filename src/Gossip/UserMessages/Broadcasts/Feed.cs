using System.Diagnostics;
using System.Numerics;
using Gossip.UserMessages.Inbox;
using Gossip.Wire;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>What all feeds of a node have in common.</summary>
/// <param name="Name">The name of this node.</param>
/// <param name="BatchLength">The number of broadcasts that fit into an offer.</param>
/// <param name="ProbeTimeout">The measure of all waits.</param>
/// <param name="NextToken">Returns a token that no other offer has.</param>
/// <param name="Replacements">Says whether a broadcast may be repaired.</param>
internal sealed record FeedSettings(
    string Name, int BatchLength, TimeSpan ProbeTimeout, Func<ulong> NextToken, ReplacementLog Replacements);

/// <summary>
/// Brings the broadcasts of a history to one member, in batches. A batch is offered until the member lacks none of it. New broadcasts
/// travel with their first offer, and others when the member asks, as with IHAVE and IWANT in libp2p's gossipsub. Has no I/O or clock.
/// </summary>
/// <param name="member">The receiver.</param>
/// <param name="history">The broadcasts.</param>
/// <param name="settings">The settings.</param>
/// <param name="repairsEarlier">Whether to offer the broadcasts from before this feed too.</param>
internal sealed class Feed(Member member, BroadcastHistory history, FeedSettings settings, bool repairsEarlier)
{
    /// <summary>Further broadcasts wait for an answer, and then share their packets.</summary>
    private const int MostUnanswered = 4;

    /// <summary>Includes the batches whose offer passes a path that their broadcasts are too long for.</summary>
    private const int MostBatches = 64;

    /// <summary>How long a lazy feed collects broadcasts for an offer.</summary>
    private static readonly TimeSpan s_lazyDelay = TimeSpan.FromMilliseconds(50);

    private readonly List<FeedBatch> _batches = [];
    private readonly SendWindow _window = new(settings.ProbeTimeout);
    private TimeSpan? _lastAnswer;
    private TimeSpan? _lastBusy;
    private TimeSpan? _lastProgress;
    private TimeSpan? _joined;
    private long _end = long.MaxValue;

    public Member Member { get; set; } = member;

    public BroadcastHistory History => history;

    public bool RepairsEarlier => repairsEarlier;

    /// <summary>Whether to send only what the member asks for, because the origin of a broadcast pushes it there itself.</summary>
    public bool IsLazy { get; set; }

    /// <summary>The position of the first broadcast that has not been offered.</summary>
    public long Next { get; private set; } = repairsEarlier ? 0 : history.Pushing.First?.Value.Position ?? history.End;

    /// <summary>The member needs no broadcast before this position, apart from those of the <see cref="Backlog"/>.</summary>
    public long Confirmed => _batches.Count > 0 ? _batches[0].Start : Next;

    /// <summary>The member needs no broadcast before this position.</summary>
    public long Complete => (Backlog ?? this).Confirmed;

    /// <summary>Repairs what the member has missed while it was silent, so that new broadcasts do not wait behind that.</summary>
    public Feed? Backlog { get; private set; }

    /// <summary>For how long the member's inbox has been slowing this feed.</summary>
    public WaitingSpell Waiting => field ??= new(settings.ProbeTimeout);

    /// <summary>The time of the first offer since the member's last answer.</summary>
    public TimeSpan? SilentSince { get; private set; }

    /// <summary>Whether the member started after some of the kept broadcasts. It does not take those, and so cannot relay them.</summary>
    public bool IsNewcomer => history.Start < history.End && _joined > history[history.Start].Added;

    private long End => Math.Min(_end, history.End);

    /// <summary>Plans an empty offer if the member has not answered lately. Only its answer shows a quick restart.</summary>
    public void CheckForRestart(TimeSpan now)
    {
        _lastAnswer ??= now;
        if (_batches.Count == 0 && history.Start < history.End && now - _lastAnswer > 10 * settings.ProbeTimeout)
        {
            _batches.Add(new FeedBatch(settings.NextToken(), Next, []) { Progressed = now });
        }
    }

    /// <summary>Whether the member has owed a confirmation for so long that callers no longer wait for it. Repair goes on.</summary>
    public bool IsStalled(TimeSpan now) => _batches.Count > 0 && now - ProgressOf(_batches[0]) > _window.Patience;

    /// <summary>
    /// Returns until when the member counts as catching up: it has lately taken broadcasts, and further ones wait for their turn. It can
    /// be stalled all the same, by one late batch. A member that lacks only what is too long for its path is not catching up.
    /// </summary>
    public TimeSpan FindEndOfCatchingUp()
    {
        TimeSpan own = Next < End && _lastProgress is { } progress ? progress + _window.Patience : TimeSpan.MinValue;
        TimeSpan backlog = Backlog?.FindEndOfCatchingUp() ?? TimeSpan.MinValue;
        return own > backlog ? own : backlog;
    }

    /// <summary>Returns the first position that the member is still working on, if it has answered and there is one.</summary>
    public long? FindNeeded(TimeSpan now)
    {
        long? needed = Backlog?.FindNeeded(now);
        for (int i = 0; needed is null && _joined is not null && i < _batches.Count; i++)
        {
            if (now - ProgressOf(_batches[i]) <= history.Retention)
            {
                needed = _batches[i].Start;
            }
        }

        return needed;
    }

    /// <summary>Leaves the broadcasts that no caller waits for to the <see cref="Backlog"/>, once the member answers.</summary>
    public void SetBacklogAside(TimeSpan now)
    {
        if (Backlog is { } done && done.Confirmed >= done.End)
        {
            Backlog = null;
        }

        long awaited = history.Pushing.First?.Value.Position ?? history.End;
        bool answers = _joined is not null && !IsStalled(now);
        if (answers && awaited - Math.Max(Next, history.Start) > settings.BatchLength)
        {
            Backlog ??= new Feed(Member, history, settings, repairsEarlier) { Next = Confirmed, _joined = _joined };
            Backlog._end = awaited;
            Backlog._lastProgress = _lastProgress;
            _batches.Clear();
            SilentSince = null;
            Next = awaited;
        }
    }

    /// <summary>Adds the messages that are due to a list.</summary>
    /// <returns>When to call again, unless an answer or a broadcast comes first.</returns>
    public TimeSpan Send(TimeSpan now, List<byte[]> messages)
    {
        TimeSpan due = TimeSpan.MaxValue;
        foreach (FeedBatch batch in _batches)
        {
            if (batch.Due <= now && batch.IsUnanswered)
            {
                _window.Shrink(batch.Offered, now);
                Offer(batch, now, messages);
            }
            else if (batch.Due <= now && Room() is > 0 and int room && batch.IsCleared(settings.Replacements))
            {
                Push(batch, room, now, messages);
            }
        }

        // The backlog expires first, so it gets the room in a full inbox.
        bool yields = now - Backlog?._lastBusy <= _window.Patience;
        int mostBatches = yields ? 0 : MostBatches;
        while (Next < End && _batches.Count < mostBatches && Room() is > 0 and int room)
        {
            bool collects = IsLazy && Next >= history.Start && history.End - Next < settings.BatchLength;
            if (collects && history[Next].Added + s_lazyDelay > now)
            {
                due = history[Next].Added + s_lazyDelay;
                break;
            }

            if (TakeBatch(room, now) is { } batch)
            {
                _batches.Add(batch);
                Push(batch, room, now, messages);
            }
        }

        foreach (FeedBatch batch in _batches)
        {
            if (batch.Due > now && batch.Due < due)
            {
                due = batch.Due;
            }
        }

        return due;
    }

    /// <returns>Whether the answer belongs to this feed.</returns>
    public bool TryAccept(in OfferAnswer answer, TimeSpan now)
    {
        foreach (FeedBatch batch in _batches)
        {
            if (batch.Token == answer.Token)
            {
                Accept(batch, answer, now);
                return true;
            }
        }

        return Backlog?.TryAccept(answer, now) ?? false;
    }

    private static uint StampOf(TimeSpan time) => unchecked((uint)(time.Ticks / TimeSpan.TicksPerMillisecond));

    /// <summary>A broadcast that still waits for confirmations is new to every member, also to one that has just joined.</summary>
    private static TimeSpan AgeOf(KeptBroadcast broadcast, TimeSpan now) => broadcast.Pushing is null ? now - broadcast.Added : default;

    /// <summary>A request to wait counts for all batches, because the others may be waiting for the window.</summary>
    private TimeSpan ProgressOf(FeedBatch batch) => _lastBusy > batch.Progressed ? _lastBusy.Value : batch.Progressed;

    private void Accept(FeedBatch batch, in OfferAnswer answer, TimeSpan now)
    {
        // An answer from before the last push asks for what is on its way.
        uint roundTrip = unchecked(StampOf(now) - answer.Stamp);
        if (!batch.IsUnanswered || roundTrip > unchecked(StampOf(now) - StampOf(batch.Pushed)))
        {
            return;
        }

        SilentSince = null;
        _lastAnswer = now;
        _joined = now - answer.Membership;
        if (answer.IsBusy)
        {
            _lastBusy = now;
            return;
        }

        _window.Answered(TimeSpan.FromMilliseconds(roundTrip), batch.Bytes, now);
        ulong lacking = batch.Confirm(answer.Lacking);
        if (lacking == 0)
        {
            _batches.Remove(batch);
            _lastProgress = now;
        }
        else if (BitOperations.PopCount(lacking) < batch.FewestLacking)
        {
            batch.FewestLacking = BitOperations.PopCount(lacking);
            batch.Progressed = now;
            batch.Due = now;
            _lastProgress = now;
        }

        batch.Wanted = lacking;
        batch.Asked = settings.Replacements.End;
        batch.IsUnanswered = false;
        while (Next >= history.Start && Next < End && AgeOf(history[Next], now) > answer.Membership + _window.Patience)
        {
            Next++;
        }
    }

    /// <summary>Returns how many bytes another batch may take. Its last broadcast may go beyond that.</summary>
    private int Room()
    {
        int room = _window.Bytes;
        int unanswered = 0;
        foreach (FeedBatch batch in _batches)
        {
            if (batch.IsUnanswered)
            {
                room -= batch.Bytes;
                unanswered++;
            }
        }

        return unanswered < MostUnanswered ? room : 0;
    }

    private FeedBatch? TakeBatch(int room, TimeSpan now)
    {
        List<KeptBroadcast> broadcasts = [];
        if (history.LastRemoved is { } removed && removed.Position >= Next)
        {
            broadcasts.Add(removed);
        }

        ulong wanted = 0;
        for (Next = Math.Max(Next, history.Start); Next < End && room > 0 && broadcasts.Count < settings.BatchLength; Next++)
        {
            KeptBroadcast broadcast = history[Next];
            if (broadcast.IsWithdrawn || Member.ListedEndPoint.Equals(broadcast.Source))
            {
                continue;
            }

            if (!IsLazy && broadcast is { Pushing: not null, Message: { } message })
            {
                wanted |= 1UL << broadcasts.Count;
                room -= message.Length;
            }

            broadcasts.Add(broadcast);
        }

        return broadcasts.Count == 0
            ? null
            : new FeedBatch(settings.NextToken(), broadcasts[0].Position, broadcasts) { Wanted = wanted, Progressed = now };
    }

    private void Push(FeedBatch batch, int room, TimeSpan now, List<byte[]> messages)
    {
        Debug.Assert(!batch.IsUnanswered, "Broadcasts are sent again only on request.");
        int count = batch.Broadcasts.Count;
        int first = batch.FirstToPush;
        batch.Bytes = 0;
        for (int step = 0; step < count && batch.Bytes < room; step++)
        {
            int i = (first + step) % count;
            if ((batch.Wanted & (1UL << i)) != 0 && batch.Broadcasts[i].Message is { } message)
            {
                messages.Add(message);
                batch.Bytes += message.Length;
                batch.FirstToPush = i + 1;
            }
        }

        batch.Bytes += count * BroadcastOffer.EntryLength;
        batch.Pushed = now;
        Offer(batch, now, messages);
    }

    private void Offer(FeedBatch batch, TimeSpan now, List<byte[]> messages)
    {
        var offered = new OfferedBroadcast[batch.Broadcasts.Count];
        for (int i = 0; i < offered.Length; i++)
        {
            KeptBroadcast broadcast = batch.Broadcasts[i];
            offered[i] = new(broadcast.Number, AgeOf(broadcast, now), IsGone: broadcast is { Message: null, IsWithdrawn: false });
        }

        messages.Add(new BroadcastOffer(batch.Token, StampOf(now), settings.Name, offered).Encode());
        batch.IsUnanswered = true;
        batch.Offered = now;
        batch.Due = now + _window.TimeoutAfter(now - ProgressOf(batch));
        SilentSince ??= now;
    }
}
