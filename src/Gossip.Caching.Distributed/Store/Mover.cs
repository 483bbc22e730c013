using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// Keeps the entries where all instances can use them: in memory while one has no store, and otherwise in the store. The instance with the lowest id
/// begins a move, and goes on with one whose instance has ended.
/// </summary>
internal sealed class Mover(Whereabouts entries, Roster roster, NoticeBoard board, EntryCarrier carrier, TimeProvider time, StoreLog log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Each try to leave the store makes writes wait.</summary>
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromSeconds(30);

    /// <summary>How long a start waits for the store, and the pause after a failure for which no write waits.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>Whether memory had no entries at the start, so that only the store's answer is missing to decide.</summary>
    private volatile bool _awaitsStore;

    /// <summary>Whether the start has ended undecided, so that calls have gone to the store.</summary>
    private volatile bool _hasUsedStore;
    private volatile string? _failure;
    private long? _refused;

    /// <summary>
    /// Whether saved entries move to the store. They do not if a program without Gossip may have used it since, except for those of version 0.4, which always did.
    /// </summary>
    public bool TrustsSave { get; init; }

    /// <summary>Why the entries stay in the store although an instance has none; empty if nothing is known.</summary>
    public string Obstacle => carrier.Obstacle ?? _failure ?? "";

    private bool IsMover => entries.Stage is not (Stage.Store or Stage.Memory) && roster.Has(entries.Mover)
        ? entries.Mover == roster.Self
        : roster.Others.All(other => other.Id == default || other.Id.CompareTo(roster.Self) > 0);

    /// <summary>Holds up an instance without a store until all others use memory.</summary>
    /// <returns>Whether one of them has a store.</returns>
    public static async Task<bool> WaitForMemoryAsync(Messenger messenger, TimeProvider time, StoreLog log, CancellationToken stopping)
    {
        Request<string, string> request = InstanceStatus.RequestOf(messenger);
        HashSet<string> met = [];
        for (string logged = ""; ; await Task.Delay(Interval, time, stopping).ConfigureAwait(false))
        {
            met.UnionWith(messenger.GetLinkedMembers(MessageScope.Application).Select(member => member.Name));
            if (met.Count == 0)
            {
                return false;
            }

            List<Answer<string>> answers = await request.AskAllAsync("", stopping).ToListAsync(stopping).ConfigureAwait(false);
            InstanceStatus[] behind = [.. answers.Select(answer => InstanceStatus.Parse(answer.Value ?? "")).OfType<InstanceStatus>().Where(status => !status.ServesMemory)];
            if (behind is [] && !answers.Exists(IsMissing))
            {
                return answers.Exists(answer => answer.IsAnswered);
            }

            if (behind.Select(status => status.Obstacle).Max(StringComparer.Ordinal) is { Length: > 0 } obstacle && obstacle != logged)
            {
                log.WaitsForMove(logged = obstacle);
            }
        }

        // A broken link is no answer, as long as its member counts as alive.
        bool IsMissing(Answer<string> answer) => answer.Failure?.Failure switch
        {
            RequestFailure.NoAnswer or RequestFailure.Overloaded => true,
            RequestFailure.NotConnected => met.Contains(answer.Member.Name),
            _ => false,
        };
    }

    /// <summary>Holds up the start until it is known where the entries are. An instance that waits for its registry decides later, and is not ready before.</summary>
    public async Task LoadAsync(CancellationToken stopping)
    {
        await entries.WaitUntilLoadedAsync(stopping).ConfigureAwait(false);
        await carrier.WaitUntilLoadedAsync(stopping).ConfigureAwait(false);
        while (true)
        {
            await board.UpdateRosterAsync(stopping).ConfigureAwait(false);
            await (entries.Stage == Stage.Undecided ? TryAsync(StepAsync, stopping) : Task.CompletedTask).ConfigureAwait(false);
            if (entries.Stage != Stage.Undecided || !entries.IsSure || _awaitsStore)
            {
                _hasUsedStore = entries.Stage == Stage.Undecided;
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
            if (!await TryAsync(StepAsync, stopping).ConfigureAwait(false) && entries.Stage is Stage.ClearingStore or Stage.Memory)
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
            if (Interlocked.Exchange(ref _failure, exception.Message) != exception.Message)
            {
                log.NotMoved(exception.Message);
            }

            return false;
        }
    }

    private Task StepAsync(CancellationToken stopping)
    {
        bool needsMemory = roster.Has(InstanceKind.MemoryOnly);
        return !entries.IsSure || !roster.IsCurrent || roster.Has(InstanceKind.Unknown) ? Task.CompletedTask : entries.Stage switch
        {
            Stage.Undecided when (!needsMemory || _hasUsedStore) && carrier.IsMemoryBehind =>
                Task.CompletedTask, // a save may be about to load
            Stage.Undecided when needsMemory && (!(_awaitsStore || _hasUsedStore) || !carrier.IsMemoryEmpty) =>
                SetAsync(Stage.Memory, stopping),
            Stage.Undecided when !carrier.IsMemoryEmpty => DecideOnSaveAsync(stopping),
            Stage.Undecided => DecideByStoreAsync(stopping),
            _ when !IsMover => Task.CompletedTask,
            Stage.Store when needsMemory && (_refused is not { } refused || time.GetElapsedTime(refused) >= AfterRefusal) => BeginToLeaveStoreAsync(stopping),
            Stage.Store when !needsMemory && !carrier.IsMemoryEmpty && carrier.HasLiveEntries => DiscardLateSaveAsync(stopping),
            Stage.LeavingStore => LeaveStoreAsync(stopping),
            Stage.ClearingStore => TakeAsync(Stage.ClearingStore, carrier.ClearStoreAsync, Stage.Memory, stopping),
            Stage.Memory when !needsMemory => BeginToLeaveMemoryAsync(stopping),
            Stage.LeavingMemory => TakeAsync(Stage.LeavingMemory, carrier.CopyToStoreAsync, Stage.ClearingMemory, stopping),
            Stage.ClearingMemory => TakeAsync(Stage.ClearingMemory, carrier.ClearMemoryAsync, Stage.Store, stopping),
            _ => Task.CompletedTask,
        };
    }

    /// <summary>Memory has entries that no instance needs there, so they come from a save.</summary>
    private async Task DecideOnSaveAsync(CancellationToken stopping)
    {
        if (TrustsSave || _awaitsStore)
        {
            log.SaveReplacesStore();
            await SetAsync(Stage.Memory, stopping).ConfigureAwait(false);
            return;
        }

        log.SaveDiscarded();
        await carrier.ClearMemoryAsync(
            () => _ = entries.AreInMemory ? throw new InvalidOperationException("Another instance has begun to use the saved entries.") : 0, stopping).ConfigureAwait(false);
    }

    private Task DiscardLateSaveAsync(CancellationToken stopping)
    {
        log.SaveCameLate();
        return SetAsync(Stage.ClearingMemory, stopping);
    }

    private async Task DecideByStoreAsync(CancellationToken stopping)
    {
        bool isStale;
        try
        {
            isStale = await carrier.IsStoreStaleAsync(stopping).WaitAsync(_awaitsStore ? AfterRefusal : Pause, time, stopping).ConfigureAwait(false);
        }
        catch (Exception)
        {
            _awaitsStore = true; // the board logs why
            return;
        }

        await (entries.Stage == Stage.Undecided ? SetAsync(isStale ? Stage.Memory : Stage.Store, stopping) : Task.CompletedTask).ConfigureAwait(false);
    }

    private async Task BeginToLeaveStoreAsync(CancellationToken stopping)
    {
        await board.CallAsync(raises: false, stopping).ConfigureAwait(false);
        if ((carrier.Obstacle ?? (board.HasStranger || roster.Has(InstanceKind.StoreOnly) ? "Another instance still uses the store by itself. Stop it, or give it the same settings." : null)) is { } obstacle)
        {
            throw new InvalidOperationException(obstacle);
        }

        await LeaveStoreAsync(stopping).ConfigureAwait(false);
    }

    /// <summary>After a failure, the entries are still in the store, and writes go on there.</summary>
    private async Task LeaveStoreAsync(CancellationToken stopping)
    {
        if (!await TryAsync(token => TakeAsync(Stage.LeavingStore, carrier.CopyToMemoryAsync, Stage.ClearingStore, token), stopping).ConfigureAwait(false)
            && entries.Stage == Stage.LeavingStore && entries.Mover == roster.Self)
        {
            _refused = time.GetTimestamp();
            await SetAsync(Stage.ClearingMemory, stopping).ConfigureAwait(false);
        }
    }

    /// <summary>An instance without a store links before it asks. So either it is found here, or it hears that it has to wait.</summary>
    private async Task BeginToLeaveMemoryAsync(CancellationToken stopping)
    {
        await board.CallAsync(raises: false, stopping).ConfigureAwait(false);
        if (await carrier.IsStoreStaleAsync(stopping).ConfigureAwait(false))
        {
            carrier.ThrowUnlessClearable();
            await TakeAsync(Stage.Memory, carrier.ClearStoreAsync, Stage.Memory, stopping).ConfigureAwait(false);
        }

        await carrier.TryWritingAsync(stopping).ConfigureAwait(false);
        await SetAsync(Stage.LeavingMemory, stopping).ConfigureAwait(false);
        await board.UpdateRosterAsync(stopping).ConfigureAwait(false);
        await (!roster.IsCurrent || roster.Has(InstanceKind.MemoryOnly) || roster.Has(InstanceKind.Unknown)
            ? SetAsync(Stage.Memory, stopping)
            : TakeAsync(Stage.LeavingMemory, carrier.CopyToStoreAsync, Stage.ClearingMemory, stopping)).ConfigureAwait(false);
    }

    private async Task TakeAsync(Stage stage, Func<Action, CancellationToken, Task> work, Stage next, CancellationToken stopping)
    {
        await SetAsync(stage, stopping).ConfigureAwait(false);
        await work(Check, stopping).ConfigureAwait(false);
        Check();
        await SetAsync(next, stopping).ConfigureAwait(false);
        _failure = stage == Stage.ClearingMemory ? _failure : null;

        void Check()
        {
            if (!entries.IsSure || entries.Stage != stage || entries.Mover != roster.Self)
            {
                throw new InvalidOperationException("This instance has lost touch with the others, or another one has taken over. The move is tried again.");
            }
        }
    }

    private Task SetAsync(Stage stage, CancellationToken stopping) => entries.SetAsync(stage, roster.Self, stopping);
}
