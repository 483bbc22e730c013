using Gossip.Scheduling;

namespace Gossip.Members;

/// <summary>
/// Decides whether members join, return or move too fast to be announced one by one, which costs every node more than a dozen messages for
/// each.
/// Such news is withheld, and others fetch it in batches (protocol section 10).
/// </summary>
internal sealed class NewsFlood(MemberTable table, GossipOptions options)
{
    /// <summary>This many changes are announced however fast they come. Their messages fill about one packet.</summary>
    public const int Few = 32;

    /// <summary>A flood outlasts its last change by this many steps at most. At its seed, it outlasts the spreading of the batch.</summary>
    private const int StepsRemembered = 3;

    /// <summary>However long a flood lasts, a batch follows the last one after this many steps.</summary>
    private const int StepsOfBatch = 10;

    /// <summary>When the changes so far no longer count. Each counts for a <see cref="GossipOptions.GossipInterval"/>, one after the other.</summary>
    private long _forgotten;
    private long _batchBegan;
    private bool _isSource;
    private TimeSpan _lag;

    /// <summary>The unit of all waits. It grows with the cost of a batch: on a local network, from 0.1 s for 100 members to 1 s for 1,000 and more.</summary>
    public TimeSpan Step => options.StreamTimeout / 10 * Math.Clamp(table.LiveCount, 100, 1000) / 1000;

    /// <summary>The member through which this node has joined a large cluster, until their views agree. It announces this node.</summary>
    public Member? Seed { get; set; }

    /// <summary>When the latest change of a flood came.</summary>
    public long? LastChange { get; private set; }

    /// <summary>How many joins, returns and moves this node has left to batches. Accusations can cause a flood without any.</summary>
    public long Withheld { get; set; }

    /// <summary>Whether this node is fetching a batch.</summary>
    public bool IsFetching { get; set; }

    public bool IsOn => Seed is not null || IsFetching || Time.GetElapsedTime(Time.GetTimestamp(), _forgotten) > Few * options.GossipInterval;

    /// <summary>Whether a batch is to be expected. Until then all views differ, and comparing them would bring little.</summary>
    public bool IsCollecting =>
        Seed is not null || IsFetching || OfferDue != long.MaxValue
        || (IsOn && Time.GetElapsedTime(_batchBegan) < (_isSource ? (StepsRemembered - 1) * (Step + _lag) : 2 * StepsOfBatch * Step));

    /// <summary>When to offer the changes that have entered the cluster at this node: once none has come for a step.</summary>
    public long OfferDue => _isSource && LastChange is { } last && last >= _batchBegan
        ? Math.Min(Time.After(last, Step + _lag), Time.After(_batchBegan, StepsOfBatch * (Step + _lag)))
        : long.MaxValue;

    private TimeProvider Time => options.TimeProvider;

    /// <summary>
    /// Counts a member that joins, returns or moves. Withheld changes count too, so a flood lasts for as long as they come too fast.
    /// </summary>
    /// <param name="together">The number of changes that have come with it.</param>
    /// <param name="weight">How many times each of them counts.</param>
    /// <returns>Whether it is part of a flood.</returns>
    public bool Add(int together, int weight = 1)
    {
        if (!options.Rules.RepairViews || Math.Max(table.Count, together) <= Few)
        {
            return false;
        }

        long now = Time.GetTimestamp();
        if (!IsOn && !IsCollecting)
        {
            (_batchBegan, _isSource, _lag) = (now, false, TimeSpan.Zero);
        }

        long latest = Time.After(now, (Few * options.GossipInterval) + ((_isSource ? StepsOfBatch : StepsRemembered) * (Step + _lag)));
        long withThis = Time.After(Math.Max(_forgotten, now), weight * options.GossipInterval);
        _forgotten = together * weight > Few ? latest : Math.Min(withThis, latest);
        LastChange = IsOn ? now : LastChange;
        return LastChange == now;
    }

    /// <summary>Notes a join between this node and another. More joins wait at a seed that is slow, and an offer would delay them further.</summary>
    public void AddJoin(TimeSpan duration)
    {
        if (IsOn || IsCollecting)
        {
            (_isSource, LastChange) = (true, Time.GetTimestamp());
            _lag = duration < options.StreamTimeout / 5 ? duration : options.StreamTimeout / 5;
        }
    }

    /// <summary>Notes how long a fetch has taken. If all nodes are that slow, a batch takes several times as long to reach them.</summary>
    public void AddFetch(TimeSpan duration) => _forgotten = IsOn ? Time.After(_forgotten, duration < options.StreamTimeout ? duration : options.StreamTimeout) : _forgotten;

    /// <summary>Notes that this node has offered all changes so far.</summary>
    public void EndBatch() => _batchBegan = Time.GetTimestamp() + 1;
}
