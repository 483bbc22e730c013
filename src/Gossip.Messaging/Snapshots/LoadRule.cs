using Gossip.Messaging.Links;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Decides whether a snapshot is loaded, and what an instance waits for before it takes the folder over. It has no clock, lock or I/O:
/// <see cref="LoadPlan"/> looks, and reports the result. Times are in ticks.
/// </summary>
internal sealed class LoadRule
{
    /// <summary>The SMB client of Windows answers from a listing for 10 s.</summary>
    private const long ListingTime = 11 * TimeSpan.TicksPerSecond;

    /// <summary>A load that runs out of memory takes it from the application too, so it is not repeated sooner.</summary>
    private const long MemoryPause = 4 * TimeSpan.TicksPerSecond;

    private long? _failingSince;
    private long? _missingSince;
    private long? _askingSince;
    private long? _lackedMemory;

    /// <summary>The epoch that the registry must have before this look ends; <see langword="null"/> until that has begun.</summary>
    public long? AwaitedEpoch { get; set; }

    /// <summary>Judges a snapshot by its journals.</summary>
    /// <param name="facts">The facts.</param>
    /// <param name="hasJournals">Whether it names any. A release that names none also saves while others serve.</param>
    /// <param name="epoch">Their highest epoch; 0 if they have none, or if epochs are not used.</param>
    public static SnapshotAge Judge(LoadFacts facts, bool hasJournals, long epoch)
    {
        if (epoch == 0)
        {
            return hasJournals || facts.MustLook ? SnapshotAge.Current : SnapshotAge.Unknown;
        }

        return facts.OldestEpoch is null ? SnapshotAge.Unknown : epoch < facts.OldestEpoch ? SnapshotAge.Outdated : SnapshotAge.Current;
    }

    /// <summary>Returns whether the running instances have forgotten removals that a snapshot may lack.</summary>
    public static bool LacksRemovals(LoadFacts facts, long epoch, long forgotten)
    {
        bool isChecked = epoch != 0 && facts.IsNew;
        return isChecked && forgotten < facts.ForgottenByOthers;
    }

    /// <summary>Returns whether a snapshot that is announced, and does not show yet, may be the only source of the entries.</summary>
    /// <param name="facts">The facts.</param>
    /// <param name="isExplained">Whether the entries of the last run were loaded, or their loss is logged.</param>
    public static bool HeedsNote(LoadFacts facts, bool isExplained)
    {
        bool hasOtherSource = (facts.IsNew && isExplained) || facts.OtherHasLooked;
        return facts.OldestEpoch is not null && !hasOtherSource;
    }

    public bool MayRead(long now) => !(now - _lackedMemory < MemoryPause);

    public void NoteLackOfMemory(long now) => _lackedMemory = now;

    public void NoteRead(long now, bool hasFailed) => _failingSince = hasFailed ? _failingSince ?? now : null;

    /// <summary>Returns whether the folder or the registry may still bring a snapshot. An instance that is stopping cannot wait.</summary>
    /// <param name="facts">The facts before the folder was read.</param>
    /// <param name="now">The time.</param>
    /// <param name="isAnnounced">Whether the note, or a doubtful copy, tells of a snapshot that does not show.</param>
    public bool WaitsForSnapshot(LoadFacts facts, long now, bool isAnnounced)
    {
        _missingSince = isAnnounced ? _missingSince ?? now : null;
        if (facts.Stage != SnapshotStage.Running)
        {
            return false;
        }

        bool folderMayRecover = facts.IsFirst && now - _failingSince < Contact.Patience;
        bool listingMayBeOld = now - _missingSince < ListingTime;
        if (folderMayRecover || listingMayBeOld)
        {
            return true;
        }

        return facts is { MustLook: true, OldestEpoch: null } && WaitsForRegistry(now);
    }

    /// <summary>Returns the next step towards outdating the snapshots in other folders.</summary>
    /// <param name="before">The facts before the folder was read. Without the oldest epoch, its snapshot could not be judged.</param>
    /// <param name="facts">The present facts.</param>
    /// <param name="now">The time.</param>
    public EpochStep NextForEpoch(LoadFacts before, LoadFacts facts, long now)
    {
        bool beginsToServe = facts.IsNew || facts.Stage == SnapshotStage.Running;
        if (!facts.UsesEpochs || !beginsToServe)
        {
            return EpochStep.GoOn;
        }

        bool hasJudged = before.OldestEpoch is not null;
        bool isPatient = !before.IsEpochUnread && WaitsForRegistry(now);
        bool mayBegin = hasJudged || !isPatient;
        if (AwaitedEpoch is null && mayBegin)
        {
            return EpochStep.Begin;
        }

        bool isRecorded = !before.IsEpochUnread && facts.RecordedEpoch >= AwaitedEpoch;
        bool otherNeedsSnapshot = !before.HasWitness && facts.IsAnotherLoading;
        bool hasReasonToWait = !isRecorded || otherNeedsSnapshot;
        if (!hasJudged || (isPatient && hasReasonToWait))
        {
            return EpochStep.Wait;
        }

        EndWaitForRegistry();
        return isRecorded ? EpochStep.GoOn : EpochStep.Assume;
    }

    public void EndWaitForRegistry()
    {
        _askingSince = null;
        AwaitedEpoch = null;
    }

    private bool WaitsForRegistry(long now) => now - (_askingSince ??= now) < Contact.Patience;
}

/// <summary>Whether instances have served since a snapshot. Only a current one is loaded.</summary>
internal enum SnapshotAge
{
    Unknown,
    Current,
    Outdated,
}

/// <summary>What a <see cref="LoadRule"/> asks for.</summary>
internal enum EpochStep
{
    Begin,
    Wait,
    GoOn,

    /// <summary>Goes on with a warning, although the registry does not have the epoch.</summary>
    Assume,
}

/// <summary>What a <see cref="LoadRule"/> decides by, at one moment.</summary>
internal readonly record struct LoadFacts
{
    public SnapshotStage Stage { get; init; }

    /// <inheritdoc cref="SnapshotRule.Journal"/>
    public ulong Journal { get; init; }

    /// <inheritdoc cref="Custody.IsNew"/>
    public bool IsNew { get; init; }

    /// <inheritdoc cref="Custody.MustLook"/>
    public bool MustLook { get; init; }

    /// <inheritdoc cref="SnapshotPartners.HaveWitness"/>
    public bool HasWitness { get; init; }

    /// <summary>Whether it has entries, all from a snapshot that neither it nor an instance that it has met has taken over.</summary>
    public bool ReliesOnSnapshot { get; init; }

    /// <summary>Whether it has no link.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Whether another instance serves, and has no look into its folder ahead of it.</summary>
    public bool OtherHasLooked { get; init; }

    /// <summary>The time of the latest removal that another instance has forgotten.</summary>
    public long ForgottenByOthers { get; init; }

    /// <inheritdoc cref="Epochs.AreUsed"/>
    public bool UsesEpochs { get; init; }

    /// <inheritdoc cref="Epochs.Oldest"/>
    public long? OldestEpoch { get; init; }

    /// <summary>The highest epoch that the running instances have given to the registry.</summary>
    public long RecordedEpoch { get; init; }

    /// <inheritdoc cref="Epochs.IsUnread"/>
    public bool IsEpochUnread { get; init; }

    /// <inheritdoc cref="Epochs.IsAnotherLoading"/>
    public bool IsAnotherLoading { get; init; }

    /// <summary>Whether only a snapshot can give this instance the entries.</summary>
    public bool IsFirst => IsNew && !HasWitness;
}
