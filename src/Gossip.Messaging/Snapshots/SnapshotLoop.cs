using Gossip.Messaging.Calls;
using Gossip.Messaging.Maps;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// The one loop that reads and changes the snapshot of a map and its journals. In each round, the plans decide under the map's lock, and
/// the <see cref="FolderWorker"/> does their work without it.
/// </summary>
internal sealed class SnapshotLoop
{
    /// <summary>How often a running instance looks into its folder.</summary>
    public static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);

    private readonly MapReplica _replica;
    private readonly SnapshotState _state;
    private readonly SnapshotFolder _folder;
    private readonly SnapshotLog _log;
    private readonly FileWork _looks;
    private readonly TimeProvider _time;
    private readonly FolderWorker _worker;
    private readonly PartnerPlan _partners;
    private readonly LoadPlan _loading;
    private readonly TakeoverPlan _takeover;
    private readonly WritePlan _writing;

    private volatile bool _isEnding;
    private volatile bool _hasEnded;
    private volatile bool _isSearching;

    public SnapshotLoop(MapReplica replica, SnapshotState state, SnapshotFolder folder, SnapshotLog log, FileWork looks, TimeProvider time)
    {
        _replica = replica;
        _state = state;
        _folder = folder;
        _log = log;
        _looks = looks;
        _time = time;
        var reader = new SnapshotReader(replica, folder, state.Epochs.AreUsed, state.NotePulse);
        _worker = new FolderWorker(replica, folder, reader, log, state.Due);
        _partners = new PartnerPlan(state);
        _loading = new LoadPlan(replica, state, folder, log);
        _takeover = new TakeoverPlan(replica, state, _loading, folder, log);
        _writing = new WritePlan(replica, state, _loading, folder, log);
    }

    /// <summary>Announces the end of each round.</summary>
    public Changes Changes { get; } = new();

    public bool HasEnded => _hasEnded;

    public string Directory => _folder.Directory;

    /// <inheritdoc cref="FolderWorker.PartsWritten"/>
    public long PartsWritten => _worker.PartsWritten;

    /// <inheritdoc cref="WritePlan.Failure"/>
    public string? Failure => _replica.Read(() => _writing.Failure);

    public TimeSpan TimeSinceStop => _replica.Read(() => TimeSpan.FromTicks(_replica.Clock.Age - _state.StopBegan ?? 0));

    /// <summary>Whether the look that <see cref="BeginSearch"/> has asked for has not ended yet.</summary>
    public bool IsSearching => _isSearching;

    public bool HasFoundSnapshot => _replica.Read(() => _loading.HasFoundSnapshot);

    private bool IsQuiet => _replica.Read(() => _state is { Stage: SnapshotStage.Running, MustLook: false });

    /// <summary>Blocks while the disk is busy, so it runs beside other loops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using ITimer timer = _time.CreateGuardedTimer(_ => _state.Due.Set(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            while (!await _folder.Disk.RunAsync(DoRound))
            {
                Changes.Announce();
                timer.Change(IsQuiet ? LookInterval : MapExchange.TickInterval, Timeout.InfiniteTimeSpan);
                await _state.Due.WaitAsync(cancellationToken);
            }

            _hasEnded = true;
            Changes.Announce();
        }
        finally
        {
            // A failure of that task is the failure of one snapshot, which the plan or the stop reports.
            await Task.WhenAny(_worker.Writing);
        }
    }

    /// <summary>See <see cref="LoadPlan.Preview"/>. Only before the loop runs.</summary>
    public void Preview() => Do(_loading.Preview());

    /// <inheritdoc cref="LoadPlan.Search"/>
    public void BeginSearch()
    {
        _isSearching = true;
        _state.Due.Set();
    }

    /// <summary>This instance writes no more, and only the snapshot holds up its stop.</summary>
    public void BeginEnding()
    {
        _isEnding = true;
        _state.Due.Set();
    }

    /// <inheritdoc cref="WritePlan.GiveUp"/>
    public void GiveUp() => _replica.Change(_writing.GiveUp);

    /// <summary>No further round begins.</summary>
    public void End() => _hasEnded = true;

    /// <returns>Whether there is nothing more to do.</returns>
    private bool DoRound()
    {
        bool isEnding = _isEnding;
        if (_hasEnded)
        {
            return true;
        }

        IEnumerable<FolderWork> plan = Search()
            .Concat(_partners.CompareFolders())
            .Concat(_takeover.Look())
            .Concat(_partners.FindJournals())
            .Concat(_writing.Round(isEnding));
        if (IsQuiet)
        {
            _looks.Run(() => Do(plan));
        }
        else
        {
            // A load and a stop may take long, and report their own waits.
            Do(plan);
        }

        return _replica.Read(() => _writing.HasEnded);
    }

    /// <summary>A plan that throws, for lack of memory, ends only its round.</summary>
    /// <returns>The first failure in the folder, if any.</returns>
    private string? Do(IEnumerable<FolderWork> plan)
    {
        string? failure = null;
        _log.Try(() => failure = Follow(plan));
        _log.Flush();
        return failure;
    }

    private string? Follow(IEnumerable<FolderWork> plan)
    {
        string? failure = null;
        using var agenda = new SnapshotAgenda(_replica, plan);
        while (agenda.Ready is { } work)
        {
            _log.Flush();
            _worker.Do(work);
            failure ??= work.Failure;
            agenda.Advance();
        }

        return failure;
    }

    private IEnumerable<FolderWork> Search()
    {
        if (_isSearching)
        {
            foreach (FolderWork work in _loading.Search())
            {
                yield return work;
            }

            _isSearching = false;
        }
    }
}
