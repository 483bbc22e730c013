using Gossip.Members;

namespace Gossip.Load.JoinStorms;

/// <summary>
/// The one owner of the <see cref="JoinStormRule"/>. Other parts report what has happened, and read what follows from it. Only for the
/// node's loops.
/// </summary>
/// <param name="options">The settings of the node.</param>
/// <param name="table">Its members.</param>
/// <param name="offerPlanned">Wakes the loop that offers batches.</param>
internal sealed class JoinStorm(GossipOptions options, MemberTable table, Action offerPlanned)
{
    /// <summary>An overloaded node handles a wave so slowly that it would not notice the storm. A few arrivals are still none.</summary>
    private const int WeightWhenOverloaded = 8;

    /// <summary>For a late node, a queued accusation costs as much as this many arrivals.</summary>
    private const int ArrivalsPerAccusation = 4;

    private readonly JoinStormRule _rule = new(options);

    /// <summary>Whether an arrival has been withheld since the latest fetch began.</summary>
    private bool _hasWithheld;

    public StormState State => _rule.StateAt(Now, Step);

    /// <summary>
    /// The unit of all waits. It grows with the cost of a batch: on a local network, from 0.1 s for 100 members to 1 s for 1,000 and more.
    /// </summary>
    public TimeSpan Step => options.StreamTimeout / 10 * Math.Clamp(table.LiveCount, 100, 1000) / 1000;

    /// <inheritdoc cref="JoinStormRule.Seed"/>
    public Member? Seed => _rule.Seed;

    /// <summary>When this node has to offer a batch; <see langword="null"/> if it has nothing to offer.</summary>
    public long? OfferDue => _rule.OfferDue(Step);

    /// <summary>
    /// When a storm last brought a member; <see langword="null"/> if there has been none. While this node waits for its seed, more are on
    /// their way, so that is now.
    /// </summary>
    public long? LastArrival => Seed is not null && _rule.LastArrival is not null ? Now : _rule.LastArrival;

    private long Now => options.TimeProvider.GetTimestamp();

    /// <summary>Notes a member that joins, returns or moves.</summary>
    /// <param name="together">The number of such members in the state that has brought it.</param>
    /// <param name="isOverloaded">Whether the load requires <see cref="LoadResponse.CountArrivalsMore"/>.</param>
    /// <returns>Whether its update is left to a batch.</returns>
    public bool NoteArrival(int together, bool isOverloaded)
    {
        bool isWithheld = Count(together, isOverloaded ? WeightWhenOverloaded : 1);
        _hasWithheld |= isWithheld;
        return isWithheld;
    }

    /// <summary>Notes a claim to a name. Members that restart together are a storm before the first of them has moved.</summary>
    /// <param name="open">The number of claims that are being verified already.</param>
    public void NoteClaim(int open) => Count(open, weight: 1);

    /// <summary>Notes an accusation that is a burden to this node.</summary>
    /// <param name="queued">The number of accusations that wait to be gossiped.</param>
    public void NoteAccusation(int queued) => Count(ArrivalsPerAccusation * queued, weight: 1);

    /// <summary>Notes a join between this node and another. The members that it brings are new to this node's whole cluster.</summary>
    public void NoteJoin(TimeSpan duration) => Collect(duration);

    /// <summary>
    /// Notes that a forgotten member has answered, and is listed again. The exchange that brought it has ended by then, so it could not
    /// offer the member. Only the fetch of a batch waits for such members.
    /// </summary>
    /// <param name="together">The number of arrivals in the state that has brought it.</param>
    public void NoteReturn(int together)
    {
        if (together > ClusterScale.ArrivalBurst && !_rule.IsFetchingBatch)
        {
            Collect(joinDuration: TimeSpan.Zero);
        }
    }

    /// <summary>Notes that this node has offered all arrivals so far.</summary>
    public void NoteOffer()
    {
        options.Strand.AssertCurrent();
        _rule.Offer(Now);
    }

    public void NoteFetchBegan(bool isBatch)
    {
        options.Strand.AssertCurrent();
        _hasWithheld = false;
        _rule.BeginFetch(isBatch);
    }

    /// <returns>Whether arrivals were withheld while the fetch ran.</returns>
    public bool NoteFetchEnded(TimeSpan duration)
    {
        options.Strand.AssertCurrent();
        _rule.EndFetch(Now, Step, duration);
        return _hasWithheld;
    }

    /// <summary>Notes that this node has joined a large cluster through a seed, which announces it.</summary>
    public void NoteSeed(Member seed)
    {
        options.Strand.AssertCurrent();
        _rule.BeginSeedWait(seed);
    }

    /// <summary>Notes that this node's view is that of a batch, or that its seed collects no longer.</summary>
    public void NoteSeedDone()
    {
        options.Strand.AssertCurrent();
        _rule.EndSeedWait();
    }

    private bool Count(int together, int weight)
    {
        options.Strand.AssertCurrent();
        bool mayStorm = options.Rules.RepairViews && ClusterScale.IsLarge(Math.Max(table.Count, together));
        return mayStorm && _rule.Count(Now, Step, together, weight);
    }

    private void Collect(TimeSpan joinDuration)
    {
        options.Strand.AssertCurrent();
        _rule.Collect(Now, Step, joinDuration);
        offerPlanned();
    }
}
