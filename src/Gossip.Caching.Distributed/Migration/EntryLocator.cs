using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>Where a call goes. Two locations differ if the entries have moved in between, also there and back.</summary>
/// <param name="IsMemory">Whether it goes to memory, and not to the store.</param>
/// <param name="LastMove">See <see cref="MigrationState.LastMove"/>.</param>
/// <param name="LastReturn">The id of the marker, if the entries have returned to the store.</param>
internal readonly record struct Location(bool IsMemory, Guid LastMove, Guid LastReturn);

/// <summary>
/// Finds the place of the entries for a call of an instance with the store, and makes the call wait while that is in doubt.
/// </summary>
internal sealed class EntryLocator(MigrationState state, MoveWatch watch, StaleMark staleMark, CacheContext context)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(25);

    /// <summary>Returns whether the entries are in memory as far as this instance knows. Does not wait for a doubt to end.</summary>
    public bool AreLikelyInMemory() => state.AreInMemory || (state.Stage == Stage.Undecided && staleMark.IsSet());

    /// <inheritdoc cref="AreLikelyInMemory"/>
    public async ValueTask<bool> AreLikelyInMemoryAsync(CancellationToken token) =>
        await IsMemoryAsync(state.Stage, token).ConfigureAwait(false);

    /// <inheritdoc cref="LocateReadAsync"/>
    public Location LocateRead()
    {
        if (watch.TryLook() is { Doubt: MoveDoubt.None, Stage: not Stage.Undecided } view)
        {
            return LocationOf(view, MigrationState.IsMemory(view.Stage));
        }

        return Blocking.Run(() => LocateReadAsync(CancellationToken.None).AsTask());
    }

    /// <exception cref="MapBehindException">This instance may have missed a move.</exception>
    public async ValueTask<Location> LocateReadAsync(CancellationToken token)
    {
        MoveView view = await AwaitCertaintyAsync(token).ConfigureAwait(false);
        return LocationOf(view, await IsMemoryAsync(view.Stage, token).ConfigureAwait(false));
    }

    /// <summary>A write also waits while the entries are copied.</summary>
    /// <inheritdoc cref="LocateReadAsync" path="/exception"/>
    public async ValueTask<Location> LocateWriteAsync(CancellationToken token)
    {
        while (true)
        {
            MoveView view = await AwaitCertaintyAsync(token).ConfigureAwait(false);
            Stage settled = await state.SettleAsync(token).ConfigureAwait(false);
            if (settled == view.Stage)
            {
                return LocationOf(view, await IsMemoryAsync(settled, token).ConfigureAwait(false));
            }
        }
    }

    private async ValueTask<MoveView> AwaitCertaintyAsync(CancellationToken token)
    {
        long? began = null;
        while (true)
        {
            MoveView view = await watch.LookAsync(token).ConfigureAwait(false);
            if (view.Doubt == MoveDoubt.None)
            {
                return view;
            }

            began ??= context.Time.GetTimestamp();
            TimeSpan timeout = context.Settings.CatchUpTimeout;
            if (context.Time.GetElapsedTime(began.Value) >= timeout)
            {
                throw new MapBehindException(
                    $"This instance has not learned within {timeout.TotalSeconds} s ({nameof(context.Settings.CatchUpTimeout)}) where the "
                    + $"entries of the distributed cache are. {MoveWatch.Describe(view.Doubt)}");
            }

            await Task.Delay(Interval, context.Time, token).ConfigureAwait(false);
        }
    }

    /// <summary>Until the place is decided, the store is used unless it is out of date.</summary>
    private async ValueTask<bool> IsMemoryAsync(Stage stage, CancellationToken token) =>
        stage == Stage.Undecided ? await staleMark.IsSetAsync(token).ConfigureAwait(false) : MigrationState.IsMemory(stage);

    private Location LocationOf(MoveView view, bool isMemory)
    {
        bool hasReturned = !isMemory && view.Mark.Phase == MovePhase.Returned;
        return new Location(isMemory, state.LastMove, hasReturned ? view.Mark.Id : Guid.Empty);
    }
}
