using System.Net;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scheduling;
using Gossip.Simulation.Timing;

namespace Gossip.Simulation;

/// <summary>A real node in a <see cref="VirtualCluster"/>, with control over its machine and its network.</summary>
public sealed class VirtualNode
{
    /// <summary>How long a node that leaves waits for its application: the default of <c>HostOptions.ShutdownTimeout</c>.</summary>
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(30);

    private readonly VirtualCluster _owner;
    private readonly NodeApplication _application;
    private readonly List<NodeEvent> _events = [];

    private Cluster? _cluster;

    internal VirtualNode(
        VirtualCluster owner, InMemoryTransport transport, NodeClock clock, Func<GossipOptions, GossipOptions>? configure)
    {
        _owner = owner;
        Transport = transport;
        Clock = clock;
        Configure = configure;
        _application = new NodeApplication(owner.Simulator.Kernel, exception => owner.Simulator.ReportFault($"Code on {Name}", exception));
        Time = new ApplicationClock(owner.Simulator.Time, clock, _application.Scheduler);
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

    /// <summary>
    /// The clock for the code of <see cref="Start"/>. Its timers wait during a pause and never fire after the node's end, and
    /// <see cref="JumpClock"/> moves its time of day.
    /// </summary>
    /// <remarks>It is not the <see cref="GossipOptions.TimeProvider"/> of the node, whose timers go on after a crash.</remarks>
    public TimeProvider Time { get; }

    /// <summary>The clock of the node's options.</summary>
    internal NodeClock Clock { get; }

    /// <summary>Returns the changed options of the node, for a restart.</summary>
    internal Func<GossipOptions, GossipOptions>? Configure { get; }

    /// <summary>All events of the node's watch so far, in order.</summary>
    public IReadOnlyList<NodeEvent> Events => _events;

    /// <summary>
    /// Starts code that belongs to this node. It begins in the next step, waits during a <see cref="Pause"/>, and never runs again after a
    /// <see cref="Crash"/>: not even a <c>finally</c> block. A node can have several such tasks.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Give the code <see cref="Time"/>. All that it begins belongs to the node too, and so do the request handlers that it registers, and
    /// the callbacks of <see cref="Time"/> and of the token.
    /// </para>
    /// <para>
    /// Once the token is cancelled, an <see cref="OperationCanceledException"/> is a normal end. Every other exception, including an
    /// earlier cancellation, makes the step throw a <see cref="SimulationFaultedException"/>. But an exception of a request handler
    /// fails only its request.
    /// </para>
    /// </remarks>
    /// <param name="application">The code. Its token is cancelled when the node begins to leave.</param>
    /// <returns>A task that ends with the code. It is cancelled if the node ends first.</returns>
    /// <exception cref="InvalidOperationException">The node has crashed or left.</exception>
    public Task Start(Func<CancellationToken, Task> application)
    {
        ArgumentNullException.ThrowIfNull(application);
        _owner.Simulator.Kernel.Adopt();
        if (_application.Scheduler.HasEnded)
        {
            throw new InvalidOperationException(
                $"{this} has crashed or left, so it runs no code. Start the code on the node that VirtualCluster.Restart returns.");
        }

        return _application.Start(application);
    }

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
    /// <remarks>
    /// The code of <see cref="Start"/> never runs again. If that code is the caller, it stops at its first <c>await</c> that has to wait.
    /// From the next step on, a messenger on this node refuses further work. Dispose it to end its timers too.
    /// </remarks>
    /// <param name="kind">Whether the machine is lost, the container, or only the process.</param>
    public void Crash(CrashKind kind = CrashKind.MachineLost)
    {
        _owner.Simulator.Kernel.Adopt();
        bool wasMember = IsMember;
        IsRunning = false;
        _application.End();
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
    /// <remarks>
    /// The node stops as a host does: it cancels the token of <see cref="Start"/>, says goodbye, and waits up to 30 seconds for the tasks.
    /// It then ends the remaining code as a crash does, and shuts down. That includes a loop over <c>ReceiveAsync</c> or
    /// <c>WatchAsync</c> without the token, so the code after such a loop never runs.
    /// </remarks>
    public void Leave() => _owner.Run(LeaveAsync);

    /// <summary>Leaves the cluster and shuts down.</summary>
    /// <remarks>
    /// The steps are those of <see cref="Leave"/>. The node's own code may call this. If it awaits the result, it is among the tasks that
    /// the node ends after 30 seconds.
    /// </remarks>
    /// <returns>A task that completes when the node has shut down.</returns>
    public Task LeaveAsync()
    {
        _owner.Simulator.Kernel.AdoptBetweenSteps();
        if (IsMember)
        {
            IsLeaving = true;
            _owner.Observers.NodeStopped(this, crashed: false);
        }

        // The stop belongs to no node, because it must outlast the code that has asked for it.
        bool isCalledElsewhere = TaskScheduler.Current != _owner.Simulator.Scheduler;
        return IsRunning && isCalledElsewhere ? _owner.Simulator.StartForCaller(StopAsync) : StopAsync();
    }

    /// <summary>Stalls the node: it neither receives nor sends until <see cref="Resume"/> (Lifeguard's slow message processing).</summary>
    /// <remarks>Its timers and the code of <see cref="Start"/> go on.</remarks>
    public void Stall()
    {
        Transport.Stall();
        _owner.Observers.NodeStalled(this, stalled: true);
    }

    /// <summary>
    /// Pauses the node, like SIGSTOP or a suspended machine: until <see cref="Resume"/>, it neither receives nor sends, its timers do not
    /// fire, and the code of <see cref="Start"/> waits. A pause can last from a millisecond to days.
    /// </summary>
    /// <remarks>
    /// The node's clock continues, so the node can see how long it was paused. Connections are still accepted, as by an operating system.
    /// </remarks>
    public void Pause()
    {
        _application.Scheduler.Pause();
        Clock.Pause();
        Stall();
    }

    /// <summary>Ends a stall or pause. Timers that were due fire, and the node receives everything that has arrived meanwhile.</summary>
    public void Resume()
    {
        _owner.Simulator.Kernel.AdoptBetweenSteps();
        _application.Scheduler.Resume();
        Clock.Resume();
        Transport.Resume();
        _owner.Observers.NodeStalled(this, stalled: false);
    }

    /// <summary>
    /// Changes the node's time of day, as an operator or NTP does. Its timestamps and timers continue evenly, like those of a monotonic
    /// clock.
    /// </summary>
    /// <param name="by">The change; negative to set the time back.</param>
    public void JumpClock(TimeSpan by)
    {
        _owner.Simulator.Kernel.AdoptBetweenSteps();
        Clock.Offset += by;
    }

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

    /// <summary>Releases what a node holds when its simulation has been disposed.</summary>
    internal void Abandon()
    {
        _application.End();
        Cluster.Abandon();
    }

    private async Task StopAsync()
    {
        try
        {
            _application.RequestStop();
            await Cluster.LeaveAsync();
            await _application.WaitForTasksAsync(s_shutdownTimeout, Clock);
            _application.End();
            await Cluster.ShutdownAsync();
        }
        catch (ObjectDisposedException) when (!IsRunning)
        {
            // The node crashed before it could leave.
        }

        IsRunning = false;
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
