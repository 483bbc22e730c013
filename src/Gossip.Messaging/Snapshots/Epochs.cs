namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Tells a current snapshot from an old one, where no instance could delete the old one because it is in another folder. Each snapshot
/// carries a number, its epoch. Instances that go on without a snapshot record a higher epoch in the registry first. Without I/O, which
/// <see cref="EpochRecorder"/> does. Guarded by <see cref="Maps.MapReplica"/>.
/// </summary>
/// <param name="others">The other instances that have the map.</param>
/// <param name="self">The instance of this messenger.</param>
internal sealed class Epochs(List<SnapshotPartner> others, ulong self)
{
    /// <summary>
    /// The least that a start adds. It passes the epochs that a killed instance has given to its snapshot, and not yet to the registry.
    /// </summary>
    private const long LeastStride = 1 << 20;

    /// <summary>
    /// The oldest epoch of instances that serve without having read the registry. Any real one is lower, and replaces it.
    /// </summary>
    private const long Unread = long.MaxValue;

    /// <summary>The registry's epoch when this instance first read it.</summary>
    private long? _found;

    /// <summary>
    /// Whether others may have started and ended while the registry did not list this instance, so that its snapshots would be outdated.
    /// </summary>
    public bool MayBePassed { get; private set; }

    /// <summary>Whether there is a registry, and the snapshot is not in it.</summary>
    public bool AreUsed { get; init; }

    /// <summary>What the others are told. All zero until this instance has loaded what its folder has.</summary>
    public EpochStatus Own { get; private set; }

    /// <summary>The epoch in this instance's journal.</summary>
    public long Written { get; set; }

    /// <summary>
    /// The epoch with which this instance began to serve although the registry did not have it; 0 if that has not happened.
    /// </summary>
    public long Assumed { get; set; }

    /// <summary>Whether this instance serves, and the registry does not show that yet.</summary>
    public bool IsAssumed => Own.Recorded < Assumed;

    /// <summary>
    /// The lowest epoch that may be loaded: the running instances have every removal since. It is <see langword="null"/> while that is
    /// unknown.
    /// </summary>
    public long? Oldest => IsUnread ? 0
        : !AreUsed || Own.Current != 0 ? Own.Oldest
        : Heard.Where(said => said.Oldest != Unread).Select(said => (long?)said.Oldest).Append(_found).Min();

    /// <summary>Whether the wait for the registry has run out, so that snapshots load unchecked until it answers.</summary>
    public bool IsUnread => Own.Oldest == Unread;

    /// <summary>
    /// The epoch for this instance's journal; 0 if the registry has never taken one. All others know it, so each of them can pass it if
    /// this one is killed or cut off.
    /// </summary>
    public long ToWrite => Own.Recorded == 0 ? 0 : others.Where(MayGoOn).Select(LimitOf).Append(Own.Current).Min();

    /// <summary>It differs between instances, so that two which do not know of each other never arrive at the same epoch.</summary>
    private long Stride => LeastStride + (long)(self % LeastStride);

    private IEnumerable<EpochStatus> Heard => others.Where(IsHeard).Select(other => other.Said.Epoch);

    public void Hear(EpochStatus said)
    {
        if (Own.Current != 0 && said.Current != 0)
        {
            Own = new(Math.Max(Own.Current, said.Current), Math.Min(Own.Oldest, said.Oldest), Math.Max(Own.Recorded, said.Recorded));
        }
    }

    /// <summary>This instance has merged a snapshot. One that it writes in that one's place must not be outdated by it.</summary>
    public void NoteLoaded(long epoch)
    {
        if (Own.Current != 0)
        {
            Own = Own with { Current = Math.Max(Own.Current, epoch) };
        }
    }

    /// <summary>This instance is about to serve.</summary>
    /// <param name="loaded">The highest epoch that it has loaded. A registry that was replaced has a lower one.</param>
    /// <param name="hasWitness">Whether another instance serves already, so that none can have saved.</param>
    /// <returns>The epoch that the registry must have first.</returns>
    public long Begin(long loaded, bool hasWitness)
    {
        bool goesOn = hasWitness && Heard.Any();
        Own = Own with { Current = Math.Max(Own.Current, 1), Oldest = Own.Current != 0 ? Own.Oldest : Oldest ?? Unread };
        others.ForEach(other => Hear(other.Serves ? other.Said.Epoch : default));
        Own = goesOn ? Own : Own with { Current = Math.Max(Own.Current, Math.Max(loaded, _found ?? 0)) + Stride };
        Assumed = goesOn && Own.Recorded == 0 ? Own.Current : Assumed;
        return hasWitness ? 0 : Own.Current;
    }

    /// <summary>Returns a new epoch, which the snapshot of an instance that has ended cannot have.</summary>
    public long Advance() => (Own = Own with { Current = Own.Current + 1 }).Current;

    /// <summary>The registry has this epoch. If it did not answer at the start, the epoch of this run may not have passed it yet.</summary>
    /// <returns>Whether it shows that instances have served without this one.</returns>
    public bool Read(long latest)
    {
        bool wasAloneAndUnlisted = MayBePassed && others.Count == 0;
        bool registryIsAhead = Own.Recorded != 0 && latest > Own.Current;
        MayBePassed = false;
        _found ??= latest;
        Own = IsUnread ? Own with { Oldest = latest } : Own;
        bool isTooLow = latest > Own.Current || Own.Oldest >= Own.Current;
        if (Own.Current != 0 && isTooLow)
        {
            Own = Own with { Current = Math.Max(latest, Own.Oldest) + Stride };
        }

        return wasAloneAndUnlisted && registryIsAhead;
    }

    /// <summary>This instance has no quorum, so others can begin an epoch. What it has read before its own counts no more.</summary>
    public void FallBehind() => _found = Own.Current == 0 ? null : _found;

    /// <summary>The registry lists this instance again.</summary>
    public void NoteListed() => MayBePassed = true;

    public void Record(long epoch) => Own = Own with { Recorded = Math.Max(Own.Recorded, epoch) };

    private static bool IsHeard(SnapshotPartner other) => other is { Serves: true, Said.Epoch.Current: not 0 };

    /// <summary>Just after a cut, this instance can still hold the leases of others for which its writes no longer wait.</summary>
    private static bool MayGoOn(SnapshotPartner other) => (other.Serves || other.Supports) && other.Said.Epoch.Current != 0;

    /// <summary>An instance that writes no more learns no further epoch. It must not hold a snapshot below that of the registry.</summary>
    private long LimitOf(SnapshotPartner other) =>
        other.Said.Stage == SnapshotStage.Closed ? Math.Max(other.Said.Epoch.Current, Own.Recorded) : other.Said.Epoch.Current;
}

/// <summary>What an instance knows of the <see cref="Epochs"/>.</summary>
/// <param name="Current">The highest epoch.</param>
/// <param name="Oldest">See <see cref="Epochs.Oldest"/>.</param>
/// <param name="Recorded">The highest epoch that the running instances have given to the registry.</param>
internal readonly record struct EpochStatus(long Current, long Oldest, long Recorded);
