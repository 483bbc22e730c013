using System.Net;
using Gossip.Simulation.Network;
using Gossip.Simulation.Timing;

namespace Gossip.Simulation;

/// <summary>A real node in a <see cref="VirtualCluster"/>, with control over its machine and its network.</summary>
public sealed class VirtualNode
{
    private readonly VirtualCluster _owner;
    private readonly List<NodeEvent> _events = [];

    private Cluster? _cluster;

    internal VirtualNode(
        VirtualCluster owner, InMemoryTransport transport, NodeClock clock, Func<GossipOptions, GossipOptions>? configure)
    {
        _owner = owner;
        Transport = transport;
        Clock = clock;
        Configure = configure;
    }

    /// <summary>The node's public API.</summary>
    public Cluster Cluster => _cluster ?? throw new InvalidOperationException("The node has not started yet.");

    /// <summary>The node's transport in the virtual network.</summary>
    public InMemoryTransport Transport { get; }

    /// <summary>The node's name.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The endpoint on which the node listens.</summary>
    public IPEndPoint EndPoint => Transport.EndPoint;

    /// <summary>Whether the node has neither crashed nor shut down.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Whether the node has begun to leave.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>Whether other nodes should list this node: it is running and has not begun to leave.</summary>
    public bool IsMember => IsRunning && !IsLeaving;

    /// <summary>The difference between the node's time of day and the simulation's; see <see cref="JumpClock"/>.</summary>
    public TimeSpan ClockOffset => Clock.Offset;

    /// <summary>The node's clock.</summary>
    internal NodeClock Clock { get; }

    /// <summary>Returns the changed options of the node, for a restart.</summary>
    internal Func<GossipOptions, GossipOptions>? Configure { get; }

    /// <summary>All events of the node's watch so far, in order.</summary>
    public IReadOnlyList<NodeEvent> Events => _events;

    /// <summary>Joins through another node.</summary>
    /// <param name="seed">The node to join through.</param>
    /// <returns>The result of the join.</returns>
    public Task<JoinResult> JoinAsync(VirtualNode seed)
    {
        ArgumentNullException.ThrowIfNull(seed);
        return Cluster.JoinAsync([seed.EndPoint.ToString()]);
    }

    /// <summary>Returns whether this node lists another node as a live member, with its current address.</summary>
    /// <param name="other">The other node.</param>
    /// <returns>Whether this node lists it.</returns>
    public bool Sees(VirtualNode other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Cluster.TryGetMember(other.Name, out Member? member) && member.IsLive && member.ListedEndPoint.Equals(other.EndPoint);
    }

    /// <summary>Returns the state in which this node lists another node.</summary>
    /// <param name="other">The other node.</param>
    /// <returns>The state, or <see langword="null"/> if this node does not know the other one.</returns>
    public MemberState? StateOf(VirtualNode other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Cluster.TryGetMember(other.Name, out Member? member) ? member.State : null;
    }

    /// <summary>Gives the running node another address, as a new DHCP lease does. The node is not notified.</summary>
    /// <param name="endPoint">The new endpoint. The default is the next free address.</param>
    public void MoveTo(IPEndPoint? endPoint = null)
    {
        IPEndPoint before = EndPoint;
        Transport.MoveTo(endPoint ?? _owner.Network.TakeFreeEndPoint());
        _owner.Invariants?.Moved(Transport, before);
        _owner.Observers.NodeMoved(this, before);
    }

    /// <summary>Crashes the node: it stops immediately, without notifying others.</summary>
    /// <remarks>A messenger on this node refuses further work. Dispose it to end its timers too.</remarks>
    /// <param name="kind">Whether the machine is lost, the container, or only the process.</param>
    public void Crash(CrashKind kind = CrashKind.MachineLost)
    {
        bool wasMember = IsMember;
        IsRunning = false;
        Transport.Crash(kind);
        Clock.Resume();
        // Shuts down the remaining tasks, which can no longer affect other nodes.
        _owner.Simulator.Start(Cluster.ShutdownAsync);
        if (wasMember)
        {
            _owner.Observers.NodeStopped(this, crashed: true);
        }
    }

    /// <summary>Leaves the cluster and shuts down. Returns when this is complete.</summary>
    public void Leave() => _owner.Run(LeaveAsync);

    /// <summary>Leaves the cluster and shuts down.</summary>
    /// <returns>A task that completes when the node has shut down.</returns>
    public async Task LeaveAsync()
    {
        if (IsMember)
        {
            IsLeaving = true;
            _owner.Observers.NodeStopped(this, crashed: false);
        }

        try
        {
            await Cluster.LeaveAsync();
            await Cluster.ShutdownAsync();
        }
        catch (ObjectDisposedException) when (!IsRunning)
        {
            // The node crashed before it could leave.
        }

        IsRunning = false;
    }

    /// <summary>Stalls the node: it neither receives nor sends until <see cref="Resume"/> (Lifeguard's slow message processing).</summary>
    public void Stall()
    {
        Transport.Stall();
        _owner.Observers.NodeStalled(this, stalled: true);
    }

    /// <summary>
    /// Pauses the node, like SIGSTOP or a suspended machine: until <see cref="Resume"/>, it neither receives nor sends, and its timers do not
    /// fire. A pause can last from a millisecond to days.
    /// </summary>
    /// <remarks>
    /// The node's clock continues, so the node can see how long it was paused. Connections are still accepted, as by an operating system.
    /// </remarks>
    public void Pause()
    {
        Clock.Pause();
        Stall();
    }

    /// <summary>Ends a stall or pause. Timers that were due fire, and the node receives everything that has arrived meanwhile.</summary>
    public void Resume()
    {
        Clock.Resume();
        Transport.Resume();
        _owner.Observers.NodeStalled(this, stalled: false);
    }

    /// <summary>
    /// Changes the node's time of day, as an operator or NTP does. Its timestamps and timers continue evenly, like those of a monotonic
    /// clock.
    /// </summary>
    /// <param name="by">The change; negative to set the time back.</param>
    public void JumpClock(TimeSpan by) => Clock.Offset += by;

    /// <inheritdoc />
    public override string ToString() => $"{Name} ({EndPoint})";

    /// <summary>Starts the real node and watches its events.</summary>
    internal async Task StartAsync(GossipOptions options)
    {
        Name = options.NodeName;
        _cluster = await Cluster.StartAsync(options);
        IsRunning = true;
        _ = _owner.Simulator.Start(WatchAsync); // as long as the node runs
    }

    private async Task WatchAsync()
    {
        await foreach (NodeEvent change in Cluster.WatchAsync())
        {
            _owner.Observers.EventTold(this, change);
            if (_owner.KeepsEvents)
            {
                _events.Add(change);
            }
        }
    }
}
