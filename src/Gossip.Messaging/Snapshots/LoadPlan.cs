using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>Runs the <see cref="Loader"/> of each file, and logs what it has merged. Guarded by <see cref="MapReplica"/>.</summary>
internal sealed class LoadPlan(MapReplica replica, SnapshotState state, SnapshotFolder folder, SnapshotLog log)
{
    public const string Risk = "If the instances have separate folders, an old snapshot can undo removals, such as logouts.";

    public LoadRule Rule { get; } = new();

    /// <summary>Whether the folder had a whole and current snapshot at the last load or search.</summary>
    public bool HasFoundSnapshot { get; private set; }

    /// <summary>The latest such snapshot.</summary>
    public SnapshotHead? Latest { get; private set; }

    /// <summary>Why the folder could not be read at the last load; <see langword="null"/> if it could.</summary>
    public string? Failure => Loaders.Select(loader => loader.Failure).Max(StringComparer.Ordinal);

    /// <summary>The <see cref="FolderSharing.Warning"/> at the last load, if there is no registry.</summary>
    public string? SharingWarning { get; private set; }

    public bool IsSending => Array.Exists(Loaders, loader => loader.State == LoadState.Sending);

    private Loader[] Loaders => field ??= Array.ConvertAll(folder.Sources, path => new Loader(path, MergePart));

    public bool Has(FoundSnapshot found) => Array.Exists(Loaders, loader => loader.Found == found);

    /// <summary>Makes one attempt for each file, and leaves it in the folder.</summary>
    public IEnumerable<FolderWork> Load()
    {
        if (!state.HasRegistry)
        {
            var sharing = new FolderWork.ReadSharing();
            yield return sharing;
            SharingWarning = sharing.Warning;
        }

        foreach (Loader loader in Loaders)
        {
            for (FolderWork? work = loader.Begin(state.LoadFacts); work is not null; work = Advance(loader, work))
            {
                yield return work;
            }
        }

        Publish(isComplete: true);
        Rule.NoteRead(replica.Clock.Age, hasFailed: Failure is not null);
    }

    /// <summary>Looks for a whole snapshot, and loads nothing.</summary>
    public IEnumerable<FolderWork> Search()
    {
        var find = new FolderWork.FindSnapshot(folder.Snapshot);
        yield return find;
        HasFoundSnapshot = find.Head is { } head && LoadRule.Judge(state.LoadFacts, head.HasJournals, head.Epoch) != SnapshotAge.Outdated;
    }

    /// <summary>Reads the files for <see cref="MapReplica.Preview"/>. The load reports what is wrong with them.</summary>
    public IEnumerable<FolderWork> Preview()
    {
        foreach ((string path, Loader loader) in folder.Sources.Zip(Loaders))
        {
            var find = new FolderWork.FindSnapshot(path);
            yield return find;
            if (find.Head is { } head)
            {
                loader.Content = new SnapshotContent(path, head);
                yield return new FolderWork.ReadSnapshot(loader.Content);
                loader.Content.PreviewIn(replica);
            }
        }
    }

    private FolderWork? Advance(Loader loader, FolderWork done)
    {
        FolderWork? next;
        try
        {
            next = loader.Advance(done, state.LoadFacts);
        }
        catch (OutOfMemoryException exception)
        {
            next = loader.Fail(SnapshotReader.LacksMemory);
            done.Failure = log.Report(new InsufficientMemoryException(SnapshotReader.LacksMemory, exception));
        }

        if (done.Failure == SnapshotReader.LacksMemory)
        {
            Rule.NoteLackOfMemory(replica.Clock.Age);
        }
        else if (next is FolderWork.ReadSnapshot && !Rule.MayRead(replica.Clock.Age))
        {
            next = loader.Fail(SnapshotReader.LacksMemory);
        }

        Latest = loader.Found >= FoundSnapshot.Current ? loader.Content!.Head : Latest;
        Publish(isComplete: false);
        return next;
    }

    /// <summary>That there is nothing to load is told only when all files have been looked for.</summary>
    private void Publish(bool isComplete)
    {
        LoadStatus status = Loaders.MaxBy(loader => loader.State)!.Status;
        if (isComplete || status.Snapshot != 0)
        {
            state.Load = status;
            HasFoundSnapshot = Has(FoundSnapshot.Current) || Has(FoundSnapshot.Merged);
        }
    }

    private bool MergePart(SnapshotContent content)
    {
        if (content is { IsNews: true, HasBegun: false })
        {
            Warn(content);
        }

        state.NotePulse();
        if (!content.MergePartInto(replica))
        {
            return false;
        }

        state.Merged(content.Head.Epoch);
        if (content.IsNews)
        {
            content.IsNews = false;
            log.Loaded(replica.Name, replica.Count, content.Path);
        }

        return true;
    }

    private void Warn(SnapshotContent content)
    {
        if (state is { MustLook: false, Stage: SnapshotStage.Running })
        {
            log.LoadsLate(replica.Name, content.Path);
        }

        if (state.Epochs.AreUsed && content.Head is { HasJournals: true, Epoch: 0 })
        {
            log.MayBeOld(replica.Name, $"It was saved without a working registry. {Risk}");
        }
        else if (SharingWarning is { } warning)
        {
            log.MayBeOld(replica.Name, warning);
        }
    }
}
