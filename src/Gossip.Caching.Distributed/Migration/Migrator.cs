using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// Keeps the entries where all instances can use them: in memory while one has no store, and otherwise in the store. It collects the facts
/// for the <see cref="MigrationRule"/>, and carries out its steps.
/// </summary>
internal sealed class Migrator(MigrationState state, Roster roster, EpochTracker epochs, Backfill backfill, TimeProvider time, StoreLog log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Each try to leave the store makes writes wait.</summary>
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromSeconds(30);

    /// <summary>How long a start waits for the store, and the pause after a failure for which no write waits.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private volatile bool _awaitsStore;
    private volatile bool _hasUsedStore;
    private volatile string? _failure;
    private long? _refused;

    /// <inheritdoc cref="MigrationFacts.TrustsSnapshot"/>
    public bool TrustsSnapshot { get; init; }

    /// <summary>Why the entries stay in the store although an instance has none; empty if nothing is known.</summary>
    public string Obstacle => backfill.Obstacle ?? _failure ?? "";

    /// <summary>
    /// Holds up the start until it is known where the entries are. An instance that waits for its registry decides later, and is not ready
    /// before.
    /// </summary>
    public async Task LoadAsync(CancellationToken stopping)
    {
        await state.WaitUntilLoadedAsync(stopping).ConfigureAwait(false);
        await backfill.WaitUntilLoadedAsync(stopping).ConfigureAwait(false);
        while (true)
        {
            await epochs.UpdateRosterAsync(stopping).ConfigureAwait(false);
            if (state.Stage == Stage.Undecided)
            {
                await TryAsync(StepAsync, stopping).ConfigureAwait(false);
            }

            if (state.Stage != Stage.Undecided || !state.IsSure || _awaitsStore)
            {
                _hasUsedStore = state.Stage == Stage.Undecided;
                return;
            }

            await Task.Delay(Interval, time, stopping).ConfigureAwait(false);
        }
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            bool isDone = await TryAsync(StepAsync, stopping).ConfigureAwait(false);
            if (!isDone && state.Stage is Stage.ClearingStore or Stage.Memory)
            {
                await Task.Delay(Pause, time, stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> TryAsync(Func<CancellationToken, Task> step, CancellationToken stopping)
    {
        try
        {
            await step(stopping).ConfigureAwait(false);
            return true;
        }
        catch (ObjectDisposedException exception) when (exception.ObjectName == typeof(Messenger).FullName)
        {
            return false; // this instance stops
        }
        catch (Exception exception)
        {
            stopping.ThrowIfCancellationRequested();
            string? earlier = Interlocked.Exchange(ref _failure, exception.Message);
            if (earlier != exception.Message)
            {
                log.NotMoved(exception.Message);
            }

            return false;
        }
    }

    private Task StepAsync(CancellationToken stopping) => MigrationRule.Decide(Observe()) switch
    {
        MigrationStep.AskStore => AskStoreAsync(stopping),
        MigrationStep.UseMemory => SetAsync(Stage.Memory, stopping),
        MigrationStep.UseSnapshot => UseSnapshotAsync(stopping),
        MigrationStep.DiscardSnapshot => DiscardSnapshotAsync(stopping),
        MigrationStep.DiscardLateEntries => DiscardLateEntriesAsync(stopping),
        MigrationStep.BeginToLeaveStore => BeginToLeaveStoreAsync(stopping),
        MigrationStep.CopyToMemory => CopyToMemoryAsync(stopping),
        MigrationStep.ClearStore => RunStageAsync(Stage.ClearingStore, backfill.ClearStoreAsync, Stage.Memory, stopping),
        MigrationStep.BeginToLeaveMemory => BeginToLeaveMemoryAsync(stopping),
        MigrationStep.CopyToStore => CopyToStoreAsync(stopping),
        MigrationStep.ClearMemory => RunStageAsync(Stage.ClearingMemory, backfill.ClearMemoryAsync, Stage.Store, stopping),
        _ => Task.CompletedTask,
    };

    private MigrationFacts Observe()
    {
        Stage stage = state.Stage;
        return new MigrationFacts
        {
            Stage = stage,
            KnowsAllInstances = state.IsSure && roster.IsCurrent && !roster.Has(InstanceKind.Unknown),
            IsMigrator = IsMigrator(stage),
            NeedsMemory = roster.Has(InstanceKind.MemoryOnly),
            IsMemoryBehind = backfill.IsMemoryBehind,
            IsMemoryEmpty = backfill.IsMemoryEmpty,
            HasLiveEntries = stage == Stage.Store && !backfill.IsMemoryEmpty && backfill.HasLiveEntries,
            WasJustRefused = _refused is { } refused && time.GetElapsedTime(refused) < AfterRefusal,
            AwaitsStore = _awaitsStore,
            HasUsedStore = _hasUsedStore,
            TrustsSnapshot = TrustsSnapshot,
        };
    }

    private bool IsMigrator(Stage stage)
    {
        bool isUnderWay = stage is not (Stage.Store or Stage.Memory);
        if (isUnderWay && roster.Has(state.Migrator))
        {
            return state.Migrator == roster.Self;
        }

        return roster.Others.All(other => other.Id == default || other.Id.CompareTo(roster.Self) > 0);
    }

    private async Task AskStoreAsync(CancellationToken stopping)
    {
        bool isStale;
        try
        {
            TimeSpan patience = _awaitsStore ? AfterRefusal : Pause;
            isStale = await backfill.IsStoreStaleAsync(stopping).WaitAsync(patience, time, stopping).ConfigureAwait(false);
        }
        catch (Exception)
        {
            _awaitsStore = true; // the tracker logs why
            return;
        }

        if (state.Stage == Stage.Undecided)
        {
            await SetAsync(isStale ? Stage.Memory : Stage.Store, stopping).ConfigureAwait(false);
        }
    }

    private Task UseSnapshotAsync(CancellationToken stopping)
    {
        log.SaveReplacesStore();
        return SetAsync(Stage.Memory, stopping);
    }

    private Task DiscardSnapshotAsync(CancellationToken stopping)
    {
        log.SaveDiscarded();
        return backfill.ClearMemoryAsync(ThrowIfInUse, stopping);

        void ThrowIfInUse()
        {
            if (state.AreInMemory)
            {
                throw new InvalidOperationException("Another instance has begun to use the saved entries.");
            }
        }
    }

    private Task DiscardLateEntriesAsync(CancellationToken stopping)
    {
        log.SaveCameLate();
        return SetAsync(Stage.ClearingMemory, stopping);
    }

    private async Task BeginToLeaveStoreAsync(CancellationToken stopping)
    {
        await epochs.CallAsync(raises: false, stopping).ConfigureAwait(false);
        if (backfill.Obstacle is { } obstacle)
        {
            throw new InvalidOperationException(obstacle);
        }

        if (epochs.HasStranger || roster.Has(InstanceKind.StoreOnly))
        {
            throw new InvalidOperationException("Another instance still uses the store by itself. Stop it, or give it the same settings.");
        }

        await CopyToMemoryAsync(stopping).ConfigureAwait(false);
    }

    /// <summary>After a failure, the entries are still in the store, and writes go on there.</summary>
    private async Task CopyToMemoryAsync(CancellationToken stopping)
    {
        bool isCopied = await TryAsync(
            token => RunStageAsync(Stage.LeavingStore, backfill.CopyToMemoryAsync, Stage.ClearingStore, token),
            stopping).ConfigureAwait(false);
        if (!isCopied && state.Stage == Stage.LeavingStore && state.Migrator == roster.Self)
        {
            _refused = time.GetTimestamp();
            await SetAsync(Stage.ClearingMemory, stopping).ConfigureAwait(false);
        }
    }

    private async Task BeginToLeaveMemoryAsync(CancellationToken stopping)
    {
        await epochs.CallAsync(raises: false, stopping).ConfigureAwait(false);
        if (await backfill.IsStoreStaleAsync(stopping).ConfigureAwait(false))
        {
            backfill.ThrowUnlessClearable();
            await RunStageAsync(Stage.Memory, backfill.ClearStoreAsync, Stage.Memory, stopping).ConfigureAwait(false);
        }

        await backfill.TryWritingAsync(stopping).ConfigureAwait(false);
        await SetAsync(Stage.LeavingMemory, stopping).ConfigureAwait(false);

        // An instance without a store links before it asks. So either it is found here, or it hears that it has to wait.
        await epochs.UpdateRosterAsync(stopping).ConfigureAwait(false);
        if (!roster.IsCurrent || roster.Has(InstanceKind.MemoryOnly) || roster.Has(InstanceKind.Unknown))
        {
            await SetAsync(Stage.Memory, stopping).ConfigureAwait(false);
            return;
        }

        await CopyToStoreAsync(stopping).ConfigureAwait(false);
    }

    private Task CopyToStoreAsync(CancellationToken stopping) =>
        RunStageAsync(Stage.LeavingMemory, backfill.CopyToStoreAsync, Stage.ClearingMemory, stopping);

    private async Task RunStageAsync(Stage stage, Func<Action, CancellationToken, Task> work, Stage next, CancellationToken stopping)
    {
        await SetAsync(stage, stopping).ConfigureAwait(false);
        await work(Check, stopping).ConfigureAwait(false);
        Check();
        await SetAsync(next, stopping).ConfigureAwait(false);

        // The reason of a refusal stays while its copies are cleared, because the waiting instance asks for it.
        if (stage != Stage.ClearingMemory)
        {
            _failure = null;
        }

        void Check()
        {
            if (!state.IsSure || state.Stage != stage || state.Migrator != roster.Self)
            {
                throw new InvalidOperationException(
                    "This instance has lost touch with the others, or another one has taken over. The move is tried again.");
            }
        }
    }

    private Task SetAsync(Stage stage, CancellationToken stopping) => state.SetAsync(stage, roster.Self, stopping);
}
