using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>The savers of a messenger: one for each map that all instances save together.</summary>
internal sealed class MapSnapshots(MessengerContext context)
{
    /// <summary>Replaced, never changed. Maps are created one at a time.</summary>
    private volatile SnapshotLoop[] _all = [];

    /// <inheritdoc cref="SnapshotState.Assumption"/>
    public string? Assumption => _all.Select(saver => saver.Assumption).FirstOrDefault(text => text is not null);

    /// <summary>Loads the snapshot of a map that is not open yet, and starts its loops.</summary>
    public void Add(ConfirmedMap map)
    {
        MapReplica replica = map.Replica;
        var log = new SnapshotLog(context.Logger, replica, context.Time);
        var saver = new SnapshotLoop(map, context.Services.Disk, context.Time, log, context.Services.FindEpochStore(replica.Name, replica.Scope));
        _all = [.. _all, saver];
        context.StartLastingErrand("saving a map", saver.RunAsync);
        context.StartLastingErrand("checking the folder of a map", saver.CheckFolderAsync);
        context.StartLastingErrand("recording the epoch of a map", saver.RecordEpochsAsync);
    }

    /// <inheritdoc cref="SnapshotLoop.LoadEarlyAsync"/>
    public Task LoadEarlyAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_all.Select(saver => saver.LoadEarlyAsync(cancellationToken)));

    /// <inheritdoc cref="SnapshotSteps.Drain"/>
    public void Drain() => Array.ForEach(_all, saver => saver.Drain());

    /// <inheritdoc cref="SnapshotLoop.Hurry"/>
    public void Hurry() => Array.ForEach(_all, saver => saver.Hurry());

    /// <inheritdoc cref="SnapshotLoop.FinishAsync"/>
    public async Task<bool> FinishAsync()
    {
        bool areSaved = true;
        foreach (SnapshotLoop saver in _all)
        {
            areSaved &= await saver.FinishAsync();
        }

        return areSaved;
    }
}
