using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Plans the checks of a new instance that has loaded a snapshot, and waits without a link. If another takes that snapshot over, this one
/// must discard the entries before it passes them on: by its first link, a crash may have ended all that knew of later removals. Guarded
/// by <see cref="MapReplica"/>.
/// </summary>
internal sealed class EarlyCopyPlan(MapReplica replica, SnapshotState state, LoadPlan loading)
{
    /// <summary>In ticks.</summary>
    private const long Interval = TimeSpan.TicksPerSecond;

    private long _checked = replica.Clock.Age;
    private bool _isDue;

    public IEnumerable<FolderWork> Check()
    {
        // With a quorum, the look into the folder makes the check.
        if (!state.WaitsAloneWithSnapshot)
        {
            yield break;
        }

        if (!_isDue && replica.Clock.Age - _checked >= Interval)
        {
            _isDue = true;
            state.Epochs.ReadAgain();
        }

        if (!_isDue || state.Epochs.Oldest is null)
        {
            yield break;
        }

        foreach (FolderWork work in loading.Load())
        {
            yield return work;
        }

        loading.SettleEarlyCopy();
        _checked = replica.Clock.Age;
        _isDue = false;
    }
}
