namespace Gossip.Simulation.Network;

/// <summary>Specifies how a crashed node appears to other nodes.</summary>
public enum CrashKind
{
    /// <summary>The machine is lost: connections to it time out, and streams to it receive nothing.</summary>
    MachineLost,

    /// <summary>Only the process is lost: connections to it are refused, and streams to it are closed.</summary>
    ProcessLost,

    /// <summary>The process is lost with its address, as when a container ends: streams to it are closed, and connections to it time out.</summary>
    ContainerLost,
}
