using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>What the <see cref="SnapshotLoader"/> asks of the <see cref="SnapshotState"/>, and tells it. Each call takes the lock.</summary>
internal sealed class LoadSteps(SnapshotState state, KeptMap map)
{
    public LoadFacts GetFacts()
    {
        lock (map.Gate)
        {
            return new LoadFacts
            {
                Stage = state.Stage,
                Journal = state.Journal,
                IsNew = state.IsNew,
                MustLook = state.MustLook,
                HasWitness = state.HasWitness,
                OtherHasLooked = state.Others.Exists(other => other is { Serves: true, Said.Stage: not SnapshotStage.Looking }),
                IsConfirmed = state.IsConfirmed,
                ForgottenByOthers = state.ForgottenByOthers,
                UsesEpochs = state.Epochs.AreUsed,
                OldestEpoch = state.Epochs.Oldest,
                RecordedEpoch = state.Epochs.Own.Recorded,
                IsEpochUnread = state.Epochs.IsUnread,
                IsAnotherLoading = state.Epochs.IsAnotherLoading,
            };
        }
    }

    public void CloseGap()
    {
        lock (map.Gate)
        {
            map.Partners.CloseGap();
            map.Pump();
        }
    }

    /// <inheritdoc cref="SnapshotState.TryTakeOver"/>
    public bool TryTakeOver(bool hasFoundSave)
    {
        lock (map.Gate)
        {
            bool takesOver = state.TryTakeOver(hasFoundSave);
            map.Pump();
            return takesOver;
        }
    }

    /// <inheritdoc cref="Epochs.Begin"/>
    public long BeginEpoch(long loaded, bool hasWitness)
    {
        lock (map.Gate)
        {
            long awaited = state.Epochs.Begin(loaded, hasWitness);
            map.Pump();
            return awaited;
        }
    }

    /// <summary>This instance serves although the registry does not have its epoch.</summary>
    public void AssumeEpoch()
    {
        lock (map.Gate)
        {
            state.Epochs.Assumed = state.Epochs.Own.Current;
            map.Pump();
        }
    }

    /// <inheritdoc cref="SnapshotState.Looked"/>
    public void Looked(long began, string? failure, bool seesAllSaves)
    {
        lock (map.Gate)
        {
            state.Looked(began, failure, seesAllSaves);
            map.Pump();
        }
    }
}
