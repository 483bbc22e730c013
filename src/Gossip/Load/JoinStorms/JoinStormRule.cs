using System.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Load.JoinStorms;

/// <summary>
/// Decides whether members arrive too fast to be announced one by one, and when they are offered as a batch instead (protocol section
/// 10). A member arrives when it joins, returns or moves. This type has no I/O and no clock: its owner, <see cref="JoinStorm"/>, passes
/// the timestamp and the present <see cref="JoinStorm.Step"/>.
/// </summary>
internal sealed class JoinStormRule(GossipOptions options)
{
    /// <summary>In steps: how long a storm outlasts its last arrival at most, at a node that collects no batch.</summary>
    private const int StepsRemembered = 3;

    /// <summary>In steps: the longest time for collecting one batch. A collector also remembers a storm for that long.</summary>
    private const int StepsOfBatch = 10;

    /// <summary>In steps: how long a collector expects its batch to spread.</summary>
    private const int StepsOfSpreading = 2;

    /// <summary>In steps: how long another node waits for a batch before it compares views again.</summary>
    private const int StepsOfWaiting = 2 * StepsOfBatch;

    /// <summary>A leaky bucket: each arrival counts for one <see cref="GossipOptions.GossipInterval"/>, one after the other.</summary>
    private long _bucketEmpty;

    private Role _role = Role.Receiver;
    private long _batchBegan;

    /// <summary>How long the latest join has taken. More joins wait at a slow seed, and an early offer would delay them further.</summary>
    private TimeSpan _joinDuration;

    private enum Role
    {
        /// <summary>The members of this storm enter the cluster elsewhere.</summary>
        Receiver,

        /// <summary>Members enter the cluster at this node, and some have not been offered yet.</summary>
        Collector,

        /// <summary>Members have entered the cluster at this node, and it has offered them all.</summary>
        FormerCollector,
    }

    /// <summary>The member through which this node has joined a large cluster, until their views agree.</summary>
    public Member? Seed { get; private set; }

    public bool IsFetchingBatch { get; private set; }

    /// <summary>When the latest arrival of a storm came; <see langword="null"/> if there has been no storm.</summary>
    public long? LastArrival { get; private set; }

    /// <summary>Only for calculating with timestamps.</summary>
    private TimeProvider Time => options.TimeProvider;

    private TimeSpan BurstTime => ClusterScale.ArrivalBurst * options.GossipInterval;

    public StormState StateAt(long now, TimeSpan step)
    {
        if (Seed is not null)
        {
            return StormState.AwaitingSeed;
        }

        if (IsFetchingBatch)
        {
            return StormState.FetchingBatch;
        }

        bool isTooFast = Time.GetElapsedTime(now, _bucketEmpty) > BurstTime;
        if (_role == Role.Collector)
        {
            return isTooFast ? StormState.CollectingBatch : StormState.FinishingBatch;
        }

        if (!isTooFast)
        {
            return StormState.Calm;
        }

        TimeSpan expected = _role == Role.Receiver ? StepsOfWaiting * step : StepsOfSpreading * Lengthen(step);
        return Time.GetElapsedTime(_batchBegan, now) < expected ? StormState.AwaitingBatch : StormState.Subsiding;
    }

    /// <summary>Returns when to offer the batch: when no member has arrived for a step, or the batch has taken too long.</summary>
    /// <returns><see langword="null"/> if this node has nothing to offer.</returns>
    public long? OfferDue(TimeSpan step)
    {
        if (_role != Role.Collector)
        {
            return null;
        }

        Debug.Assert(LastArrival is not null, "A node becomes a collector through an arrival.");
        long quiet = Time.After(LastArrival.Value, Lengthen(step));
        long full = Time.After(_batchBegan, StepsOfBatch * Lengthen(step));
        return Math.Min(quiet, full);
    }

    /// <summary>Counts an arrival. Withheld ones count too, so a storm lasts for as long as they come too fast.</summary>
    /// <param name="now">The timestamp.</param>
    /// <param name="step">The present step.</param>
    /// <param name="together">The number of arrivals that have come with it. More than a burst are a storm from the first one on.</param>
    /// <param name="weight">How many times each of them counts.</param>
    /// <returns>Whether it is part of a storm.</returns>
    public bool Count(long now, TimeSpan step, int together, int weight)
    {
        if (StateAt(now, step) == StormState.Calm)
        {
            _role = Role.Receiver;
            _batchBegan = now;
            _joinDuration = TimeSpan.Zero;
        }

        int stepsRemembered = _role == Role.Receiver ? StepsRemembered : StepsOfBatch;
        long whenFull = Time.After(now, BurstTime + (stepsRemembered * Lengthen(step)));
        long withThis = Time.After(Math.Max(_bucketEmpty, now), weight * options.GossipInterval);
        _bucketEmpty = together * weight > ClusterScale.ArrivalBurst ? whenFull : Math.Min(withThis, whenFull);
        if (!StateAt(now, step).WithholdsArrivals())
        {
            return false;
        }

        LastArrival = now;
        if (_role == Role.FormerCollector)
        {
            _role = Role.Collector;
        }

        return true;
    }

    /// <summary>Notes that members have entered the cluster at this node. In a storm, it then has to offer them.</summary>
    public void Collect(long now, TimeSpan step, TimeSpan joinDuration)
    {
        if (StateAt(now, step) == StormState.Calm)
        {
            return;
        }

        TimeSpan longest = options.StreamTimeout / 5;
        _role = Role.Collector;
        _joinDuration = joinDuration < longest ? joinDuration : longest;
        LastArrival = now;
    }

    /// <summary>Notes that this node has offered all arrivals so far.</summary>
    public void Offer(long now)
    {
        _batchBegan = now;
        if (_role == Role.Collector)
        {
            _role = Role.FormerCollector;
        }
    }

    public void BeginFetch(bool isBatch)
    {
        Debug.Assert(!IsFetchingBatch, "A node has one fetch in flight.");
        IsFetchingBatch = isBatch;
    }

    /// <summary>Ends a fetch. If all nodes are that slow, a batch takes longer to reach them, so the storm lasts longer too.</summary>
    public void EndFetch(long now, TimeSpan step, TimeSpan duration)
    {
        IsFetchingBatch = false;
        if (StateAt(now, step).WithholdsArrivals())
        {
            _bucketEmpty = Time.After(_bucketEmpty, duration < options.StreamTimeout ? duration : options.StreamTimeout);
        }
    }

    public void BeginSeedWait(Member seed)
    {
        Debug.Assert(Seed is null, "A node waits for one seed.");
        Seed = seed;
    }

    public void EndSeedWait() => Seed = null;

    private TimeSpan Lengthen(TimeSpan step) => step + _joinDuration;
}
