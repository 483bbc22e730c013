using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Exploration.Invariants;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>A numbered node of a plan, with its current life.</summary>
internal sealed class PlannedNode(int number)
{
    public int Number { get; } = number;

    /// <summary>The node's name. It changes each time the node is replaced.</summary>
    public string Name { get; private set; } = $"node-{number}";

    /// <summary>The latest life, or null before the first one.</summary>
    public VirtualNode? Life { get; private set; }

    /// <summary>The same life as the invariants see it.</summary>
    public WatchedNode? Watched { get; private set; }

    /// <summary>Whether the node has started, and has neither crashed nor begun to leave since.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Whether this life was ever paused. Timeouts wait for the end of a pause.</summary>
    public bool WasPaused { get; private set; }

    /// <summary>The address on which the node last listened.</summary>
    public IPEndPoint? EndPoint => Life?.EndPoint;

    public void Start(VirtualNode life, WatchedNode watched)
    {
        Life = life;
        Watched = watched;
        IsRunning = true;
        WasPaused = false;
    }

    /// <summary>Pauses the node.</summary>
    public void Pause()
    {
        WasPaused = true;
        Life!.Pause();
    }

    /// <summary>Gives the next life a new name.</summary>
    public void Rename(int time) => Name = $"node-{Number}-{time}";

    public void Stop() => IsRunning = false;
}
