namespace Gossip.Caching.Distributed.Migration;

/// <summary>What the <see cref="MigrationRule"/> tells the <see cref="Migrator"/> to do next.</summary>
internal enum MigrationStep
{
    Wait,

    /// <summary>Keep the entries in memory, because instances out of reach may have some that this one lacks.</summary>
    WaitForEntries,

    /// <summary>Keep the entries in memory, because an instance with the store that is out of reach may go on using memory.</summary>
    WaitForStrangers,

    /// <summary>Ask the store whether it was left, and decide again with its answer.</summary>
    AskStore,

    /// <summary>Use the store from the start.</summary>
    UseStore,

    /// <summary>Use memory from the start, as the instances without the store do.</summary>
    UseMemory,

    /// <summary>Use the entries of a snapshot, which then move to the store.</summary>
    UseSnapshot,

    /// <summary>Discard them, because the store may have later writes.</summary>
    DiscardSnapshot,

    /// <summary>Discard entries that have appeared in memory while the store is in use.</summary>
    DiscardLateEntries,

    /// <summary>See <see cref="LoneWriteCollector"/>.</summary>
    CollectLoneWrites,

    /// <summary>Check that the store can be left, and then go on with <see cref="CopyToMemory"/>.</summary>
    BeginToLeaveStore,

    CopyToMemory,

    /// <summary>Keep the entries in the store, because no instance needs the move any more.</summary>
    AbandonMove,

    ClearStore,

    /// <summary>Say in the store that the entries are in memory, where they have been from the start.</summary>
    MarkAsLeft,

    /// <summary>Check that the store can take the entries, and then go on with <see cref="CopyToStore"/>.</summary>
    BeginToLeaveMemory,

    CopyToStore,

    ClearMemory,

    /// <summary>Use memory, because the entries have left the store without this instance. Clear the store if that is still due.</summary>
    FollowMissedMove,

    /// <summary>Remove the marker from the store. A move that is still copying then fails.</summary>
    WithdrawMarker,
}

internal static class MigrationStepExtensions
{
    public static bool ChangesStageOrMarker(this MigrationStep step) => step
        is not (MigrationStep.Wait or MigrationStep.WaitForEntries or MigrationStep.WaitForStrangers or MigrationStep.CollectLoneWrites);
}
