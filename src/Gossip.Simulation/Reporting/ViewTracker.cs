using System.Net;
using Gossip.Simulation.Tracing;

namespace Gossip.Simulation.Reporting;

/// <summary>
/// Compares the view of each node with the actual cluster. It processes only changes and never reads a whole view, so it is fast even with
/// thousands of nodes.
/// </summary>
internal sealed class ViewTracker : IClusterObserver
{
    private readonly VirtualCluster _cluster;
    private readonly TimeSpan _start;
    private readonly TimeSpan _resolution;
    private readonly Dictionary<string, VirtualNode> _truth = new(StringComparer.Ordinal);
    private readonly HashSet<string> _everSeen = new(StringComparer.Ordinal);
    private readonly Dictionary<VirtualNode, View> _views = [];
    private readonly List<AgreementSample> _samples = [];
    private readonly List<TimeSpan> _nodeConvergences = [];
    private readonly List<TimeSpan> _fullConvergences = [];
    private readonly List<TimeSpan> _unresolved = [];
    private int _agreeing;
    private long _right;

    /// <summary>Starts to track.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="resolution">The minimum interval between samples.</param>
    internal ViewTracker(VirtualCluster cluster, TimeSpan resolution)
    {
        _cluster = cluster;
        _start = cluster.Elapsed;
        _resolution = resolution;
        foreach (VirtualNode node in cluster.Nodes)
        {
            _everSeen.Add(node.Name);
            if (node.IsMember)
            {
                _truth[node.Name] = node;
            }
        }

        foreach (VirtualNode node in _truth.Values)
        {
            Register(node);
        }

        Sample();
    }

    /// <summary>Whether the live members of every node are exactly the actual members, with their current addresses.</summary>
    internal bool AllAgree => _agreeing == _views.Count;

    /// <summary>How far the views matched the actual cluster, over time.</summary>
    internal IReadOnlyList<AgreementSample> Samples => _samples;

    /// <summary>For each node and change, how long the node's view was wrong.</summary>
    internal IReadOnlyList<TimeSpan> NodeConvergences => _nodeConvergences;

    /// <summary>For each change, the time until all views were correct.</summary>
    internal IReadOnlyList<TimeSpan> FullConvergences => _fullConvergences;

    /// <summary>The times of changes after which not all views are correct yet, since the start.</summary>
    internal IReadOnlyList<TimeSpan> Unresolved => _unresolved;

    private TimeSpan Now => _cluster.Elapsed - _start;

    /// <summary>Reports the end of a fault that separated nodes. Their views must become correct from now on.</summary>
    internal void Disturbed()
    {
        TimeSpan now = Now;
        foreach (View view in _views.Values)
        {
            if (!view.Agrees)
            {
                view.WrongSince ??= now;
            }
        }

        if (!AllAgree && (_unresolved.Count == 0 || _unresolved[^1] != now))
        {
            _unresolved.Add(now);
        }
    }

    /// <summary>Adds the last sample.</summary>
    internal void Finish() => Sample();

    /// <inheritdoc />
    public void NodeStarted(VirtualNode node)
    {
        VirtualNode? before = _truth.GetValueOrDefault(node.Name);
        _truth[node.Name] = node;
        if (!_everSeen.Add(node.Name))
        {
            Reconsider(node.Name, before?.EndPoint, node.EndPoint);
        }

        Register(node);
        TruthChanged();
    }

    /// <inheritdoc />
    public void NodeStopped(VirtualNode node, bool crashed)
    {
        if (_views.Remove(node, out View? view))
        {
            _agreeing -= view.Agrees ? 1 : 0;
            _right -= view.Right;
        }

        if (_truth.TryGetValue(node.Name, out VirtualNode? present) && present == node)
        {
            _truth.Remove(node.Name);
            Reconsider(node.Name, node.EndPoint, null);
        }

        TruthChanged();
    }

    /// <inheritdoc />
    public void NodeMoved(VirtualNode node, IPEndPoint before)
    {
        if (_truth.GetValueOrDefault(node.Name) == node)
        {
            Reconsider(node.Name, before, node.EndPoint);
            TruthChanged();
        }
    }

    /// <inheritdoc />
    public void NodeStalled(VirtualNode node, bool stalled)
    {
        if (!stalled)
        {
            Disturbed();
        }
    }

    /// <inheritdoc />
    public void MemberChanged(VirtualNode node, Member? before, Member? after)
    {
        if (!_views.TryGetValue(node, out View? view))
        {
            return;
        }

        if (before is { IsLive: true })
        {
            Count(view, IsTrue(before), -1);
        }

        if (after is { IsLive: true })
        {
            Count(view, IsTrue(after), 1);
        }

        if (Judge(view))
        {
            SampleIfDue();
        }
    }

    private void Register(VirtualNode node)
    {
        var view = new View(node);
        foreach (Member member in node.Cluster.Members)
        {
            Count(view, IsTrue(member), 1);
        }

        _views.Add(node, view);
        Judge(view);
    }

    private bool IsTrue(Member member) =>
        _truth.TryGetValue(member.Name, out VirtualNode? node) && node.EndPoint.Equals(member.ListedEndPoint);

    private void Count(View view, bool isTrue, int by)
    {
        if (isTrue)
        {
            view.Right += by;
            _right += by;
        }
        else
        {
            view.Surplus += by;
        }
    }

    // Counts the entries of a name again in all views, because the actual cluster has changed.
    private void Reconsider(string name, IPEndPoint? before, IPEndPoint? after)
    {
        foreach (View view in _views.Values)
        {
            if (view.Node.Cluster.TryGetMember(name, out Member? member) && member.IsLive)
            {
                Count(view, member.ListedEndPoint.Equals(before), -1);
                Count(view, member.ListedEndPoint.Equals(after), 1);
            }
        }
    }

    private void TruthChanged()
    {
        foreach (View view in _views.Values)
        {
            Judge(view);
        }

        Disturbed();
        Sample();
    }

    private bool Judge(View view)
    {
        bool agrees = view.Right == _truth.Count && view.Surplus == 0;
        if (agrees == view.Agrees)
        {
            return false;
        }

        view.Agrees = agrees;
        _agreeing += agrees ? 1 : -1;
        if (agrees && view.WrongSince is { } since)
        {
            _nodeConvergences.Add(Now - since);
            view.WrongSince = null;
        }

        if (AllAgree)
        {
            _fullConvergences.AddRange(_unresolved.Select(changed => Now - changed));
            _unresolved.Clear();
        }

        return true;
    }

    private void SampleIfDue()
    {
        if (AllAgree || _samples.Count == 0 || Now - _samples[^1].Time >= _resolution)
        {
            Sample();
        }
    }

    private void Sample()
    {
        double all = (double)_views.Count * _truth.Count;
        var sample = new AgreementSample(Now, _agreeing, _views.Count, all > 0 ? _right / all : 0);
        if (_samples.Count > 0 && _samples[^1].Time == sample.Time)
        {
            _samples[^1] = sample;
        }
        else
        {
            _samples.Add(sample);
        }
    }

    private sealed class View(VirtualNode node)
    {
        internal VirtualNode Node { get; } = node;

        internal int Right { get; set; }

        internal int Surplus { get; set; }

        internal bool Agrees { get; set; }

        internal TimeSpan? WrongSince { get; set; }
    }
}
