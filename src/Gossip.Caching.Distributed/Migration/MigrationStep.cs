namespace Gossip.Caching.Distributed.Migration;

/// <summary>What the <see cref="MigrationRule"/> tells the <see cref="Migrator"/> to do next.</summary>
internal enum MigrationStep
{
    Wait,

    /// <summary>Use the store from the start, unless it is out of date.</summary>
    AskStore,

    /// <summary>Use memory from the start, as the instances without the store do.</summary>
    UseMemory,

    /// <summary>Use the entries of a snapshot, which then move to the store.</summary>
    UseSnapshot,

    /// <summary>Discard them, because the store may have later writes.</summary>
    DiscardSnapshot,

    /// <summary>Discard entries that have appeared in memory while the store is in use.</summary>
    DiscardLateEntries,

    /// <summary>Check that the store can be left, and then go on with <see cref="CopyToMemory"/>.</summary>
    BeginToLeaveStore,

    CopyToMemory,

    ClearStore,

    /// <summary>Check that the store can take the entries, and then go on with <see cref="CopyToStore"/>.</summary>
    BeginToLeaveMemory,

    CopyToStore,

    ClearMemory,
}
