namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// Decides the next step of a move between the store and memory. It has no state, clock or I/O. docs/design/migration.md has its table.
/// </summary>
internal static class MigrationRule
{
    public static MigrationStep Decide(in MigrationFacts facts)
    {
        if (!facts.KnowsAllInstances)
        {
            return MigrationStep.Wait;
        }

        if (facts.Stage == Stage.Undecided)
        {
            return DecideFirstPlace(facts);
        }

        if (!facts.IsMigrator)
        {
            return MigrationStep.Wait;
        }

        return facts.Stage switch
        {
            Stage.Store => DecideInStore(facts),
            Stage.LeavingStore => MigrationStep.CopyToMemory,
            Stage.ClearingStore => MigrationStep.ClearStore,
            Stage.Memory => facts.NeedsMemory ? MigrationStep.Wait : MigrationStep.BeginToLeaveMemory,
            Stage.LeavingMemory => MigrationStep.CopyToStore,
            Stage.ClearingMemory => MigrationStep.ClearMemory,
            _ => MigrationStep.Wait,
        };
    }

    private static MigrationStep DecideFirstPlace(in MigrationFacts facts)
    {
        bool mayHaveUsedStore = facts.HasUsedStore || facts.AwaitsStore;
        bool mayLoadSnapshot = facts.IsMemoryBehind && (!facts.NeedsMemory || facts.HasUsedStore);
        if (mayLoadSnapshot)
        {
            return MigrationStep.Wait;
        }

        if (facts.IsMemoryEmpty)
        {
            return facts.NeedsMemory && !mayHaveUsedStore ? MigrationStep.UseMemory : MigrationStep.AskStore;
        }

        if (facts.NeedsMemory)
        {
            return MigrationStep.UseMemory;
        }

        // No instance needs these entries in memory, so they come from a snapshot.
        return facts.TrustsSnapshot || facts.AwaitsStore ? MigrationStep.UseSnapshot : MigrationStep.DiscardSnapshot;
    }

    private static MigrationStep DecideInStore(in MigrationFacts facts)
    {
        if (facts.NeedsMemory)
        {
            return facts.WasJustRefused ? MigrationStep.Wait : MigrationStep.BeginToLeaveStore;
        }

        return facts.HasLiveEntries ? MigrationStep.DiscardLateEntries : MigrationStep.Wait;
    }
}
