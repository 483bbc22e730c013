namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Specifies the kind of a fault.</summary>
internal enum FaultKind
{
    /// <summary>Nodes lose their machines.</summary>
    Crash,

    /// <summary>The processes of nodes end. Their machines refuse connections from then on.</summary>
    Kill,

    /// <summary>Nodes start at their last address and join. Running ones are killed first. Also used for nodes that start late.</summary>
    Restart,

    /// <summary>Like <see cref="Restart"/>, but at a new address.</summary>
    Move,

    /// <summary>Nodes get another address while they run.</summary>
    Readdress,

    /// <summary>Nodes leave and shut down.</summary>
    Leave,

    /// <summary>Nodes neither receive nor send for a while.</summary>
    Stall,

    /// <summary>Nodes pause for a while, like a stopped process: their timers do not fire either.</summary>
    Pause,

    /// <summary>A share of all packets is lost.</summary>
    Loss,

    /// <summary>A share of all stream segments is lost and sent again.</summary>
    StreamLoss,

    /// <summary>The latency increases to a log-normal distribution with a median in milliseconds.</summary>
    Latency,

    /// <summary>A share of all packets arrives twice.</summary>
    Duplicate,

    /// <summary>A share of all packets is delayed by up to 50 ms, so that later ones overtake it.</summary>
    Reorder,

    /// <summary>Nodes are cut off from all others.</summary>
    Partition,

    /// <summary>Nodes are not heard by some others, but hear them.</summary>
    Mute,

    /// <summary>Nodes change their metadata to this number of bytes.</summary>
    Metadata,

    /// <summary>The bandwidth of nodes is limited to this number of bytes per second.</summary>
    Bandwidth,

    /// <summary>The time of day of nodes jumps by this number of seconds.</summary>
    Jump,

    /// <summary>Nodes are killed, and nodes with new names take their addresses, like replicas of a service.</summary>
    Replace,

    /// <summary>This number of nodes with new names starts each second and runs for some seconds, like jobs.</summary>
    Jobs,

    /// <summary>Nodes lose their machines, and all of them start again at the same time.</summary>
    Outage,
}
