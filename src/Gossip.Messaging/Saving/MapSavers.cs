using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Saving;

/// <summary>The savers of a messenger: one for each map that all instances save together.</summary>
internal sealed class MapSavers(MessengerContext context)
{
    /// <summary>Replaced, never changed. Maps are created one at a time.</summary>
    private volatile MapSaver[] _all = [];

    /// <inheritdoc cref="SaveState.Assumption"/>
    public string? Assumption => _all.Select(saver => saver.Assumption).FirstOrDefault(text => text is not null);

    /// <summary>Loads the save of a map that is not open yet, and starts its loops.</summary>
    public void Add(MapReplica replica)
    {
        var log = new SaveLog(context.Logger, replica, context.Time);
        var saver = new MapSaver(replica, context.Options.Disk, context.Time, log, context.Options.FindEpochStorage?.Invoke(replica));
        _all = [.. _all, saver];
        context.StartLastingErrand("saving a map", saver.RunAsync);
        context.StartLastingErrand("checking the folder of a map", saver.CheckFolderAsync);
        context.StartLastingErrand("recording the epoch of a map", saver.RecordEpochsAsync);
    }

    /// <inheritdoc cref="MapSaver.LoadEarlyAsync"/>
    public Task LoadEarlyAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_all.Select(saver => saver.LoadEarlyAsync(cancellationToken)));

    /// <inheritdoc cref="SaveSteps.Drain"/>
    public void Drain() => Array.ForEach(_all, saver => saver.Drain());

    /// <inheritdoc cref="MapSaver.Hurry"/>
    public void Hurry() => Array.ForEach(_all, saver => saver.Hurry());

    /// <inheritdoc cref="MapSaver.FinishAsync"/>
    public async Task<bool> FinishAsync()
    {
        bool areSaved = true;
        foreach (MapSaver saver in _all)
        {
            areSaved &= await saver.FinishAsync();
        }

        return areSaved;
    }
}
