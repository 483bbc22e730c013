using System.Diagnostics;

namespace Gossip.ClusterBench.News;

/// <summary>Times changes by the events of a cluster's nodes. The peer's program does the same.</summary>
internal sealed class Changes
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, List<Change>> _bySubject = [];
    private readonly List<Cluster> _nodes;

    public Changes(List<Cluster> nodes)
    {
        _nodes = nodes;
        Watching = Task.WhenAll(nodes.Select(WatchAsync));
    }

    /// <summary>Completes when all nodes have shut down.</summary>
    public Task Watching { get; }

    /// <summary>Returns the time from now until each of the other nodes has had an event that shows a change of the subject.</summary>
    public async Task<TimeSpan> TimeAsync(Cluster subject, Predicate<NodeEvent> shows)
    {
        string name = subject.LocalMember.Name;
        var change = new Change([.. _nodes.Where(node => node != subject)], shows);
        lock (_lock)
        {
            _bySubject.TryAdd(name, []);
            _bySubject[name].Add(change);
        }

        try
        {
            return await change.Known.WaitAsync(Patience);
        }
        catch (TimeoutException)
        {
            return Patience;
        }
    }

    /// <summary>Makes a test for an event whose metadata is this version or a later one.</summary>
    public static Predicate<NodeEvent> HasVersion(int version) =>
        seen => !seen.Member.Metadata.IsEmpty && BitConverter.ToInt32(seen.Member.Metadata.Span) >= version;

    private async Task WatchAsync(Cluster node)
    {
        await foreach (NodeEvent seen in node.WatchAsync())
        {
            lock (_lock)
            {
                if (_bySubject.TryGetValue(seen.Member.Name, out List<Change>? open))
                {
                    open.ForEach(change => change.Note(node, seen));
                    open.RemoveAll(change => change.Known.IsCompleted);
                }
            }
        }
    }

    private sealed class Change(HashSet<Cluster> unaware, Predicate<NodeEvent> shows)
    {
        private readonly long _started = Stopwatch.GetTimestamp();
        private readonly TaskCompletionSource<TimeSpan> _known = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<TimeSpan> Known => _known.Task;

        public void Note(Cluster node, NodeEvent seen)
        {
            if (shows(seen))
            {
                unaware.Remove(node);
            }

            if (unaware.Count == 0)
            {
                _known.SetResult(Stopwatch.GetElapsedTime(_started));
            }
        }
    }
}
