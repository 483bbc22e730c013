namespace Gossip.TestSupport;

/// <summary>Timing for nodes that run in real time, so that a machine that stalls for seconds changes no outcome.</summary>
internal static class NodeTiming
{
    /// <summary>News spreads quickly, and no timeout ends before the machine has stalled for many seconds.</summary>
    /// <returns>The same options, changed.</returns>
    public static GossipOptions Patient(this GossipOptions options)
    {
        options.StreamTimeout = Patience.Limit;
        options.ProbeInterval = TimeSpan.FromSeconds(20);
        options.ProbeTimeout = TimeSpan.FromSeconds(10);
        options.GossipInterval = TimeSpan.FromMilliseconds(10);
        options.Limits.LeaveTimeout = TimeSpan.FromSeconds(15); // a goodbye to members that were shut down takes all of it
        return options;
    }

    /// <summary>
    /// For tests in which a member falls silent: it is suspected within a second, and fails 5 s later. A stall can cause a suspicion, which
    /// the member has the same 5 s to refute.
    /// </summary>
    /// <returns>The same options, changed.</returns>
    public static GossipOptions Watchful(this GossipOptions options)
    {
        options.StreamTimeout = Patience.Limit;
        options.ProbeInterval = TimeSpan.FromMilliseconds(400);
        options.ProbeTimeout = TimeSpan.FromMilliseconds(200);
        options.SuspicionMultiplier = 13;
        options.GossipInterval = TimeSpan.FromMilliseconds(10);
        return options;
    }

    /// <summary>Like a node of an earlier version, this one never sends packets over links.</summary>
    /// <returns>The same options, changed.</returns>
    public static GossipOptions WithoutDetours(this GossipOptions options)
    {
        options.Rules = options.Rules with { DetourPackets = false };
        return options;
    }
}
