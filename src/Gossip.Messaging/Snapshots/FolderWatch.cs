using Gossip.Messaging.Maps;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>Reports, while the application runs, a folder that is too small, too slow or not shared.</summary>
internal sealed class FolderWatch(
    MapReplica replica, SnapshotState state, SnapshotFolder folder, FileWork checks, TimeProvider time, SnapshotLog log)
{
    private readonly FolderCheck _check = new(replica, folder);
    private readonly FolderSharing? _sharing = state.HasRegistry ? null : new(replica.Self, folder);
    private string? _unfit;
    private string? _separate;

    /// <summary>Blocks while the disk is busy, so it runs beside other loops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await time.DelayAsync(SnapshotLoop.LookInterval, cancellationToken);
            if (replica.Read(() => state.Stage) == SnapshotStage.Running)
            {
                state.FolderWarning = await folder.Disk.RunAsync(Check);
            }
        }
    }

    private string? Check()
    {
        checks.Run(_check.Run);
        _unfit = LogIfNew(checks.Failure, _unfit);
        _separate = LogIfNew(_sharing?.Warning, _separate);
        return _unfit ?? _separate;
    }

    private string? LogIfNew(string? warning, string? former)
    {
        if (warning is not null && former is null)
        {
            log.FolderIsUnfit(replica.Name, warning);
        }

        return warning;
    }
}
