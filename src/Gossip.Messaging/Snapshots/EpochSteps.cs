using Gossip.Messaging.Maps;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>What the <see cref="EpochRecorder"/> asks of the <see cref="Epochs"/>, and tells them. Each call takes the lock.</summary>
internal sealed class EpochSteps(SnapshotState state, KeptMap map)
{
    /// <inheritdoc cref="SnapshotState.RegistryDue"/>
    public Signal Due => state.RegistryDue;

    public bool NeedsRegistry()
    {
        lock (map.Gate)
        {
            return state.NeedsRegistry;
        }
    }

    /// <summary>The registry has this epoch.</summary>
    /// <returns>
    /// The epoch to record, under the same lock: one that began in between would not have been compared with the registry's. Also whether
    /// this instance serves although others have served without it.
    /// </returns>
    public (long? Due, bool IsPassed) Read(long latest)
    {
        lock (map.Gate)
        {
            bool isPassed = state.Epochs.Read(latest) && !state.MustLook;
            long? due = state.EpochToRecord;
            state.Due.Set();
            map.Pump();
            return (due, isPassed);
        }
    }

    public void Recorded(long epoch)
    {
        lock (map.Gate)
        {
            state.Epochs.Record(epoch);
            state.Due.Set();
            map.Pump();
        }
    }
}
