using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>What the checker remembers of an instance. Times are in seconds.</summary>
internal sealed class History(VirtualClock clock)
{
    public double? FirstServed { get; set; }

    public double? LastServed { get; set; }

    /// <summary>When it last served before it was told to stop.</summary>
    public double? LastInCharge { get; set; }

    /// <summary>When it last took requests.</summary>
    public double LastOpen { get; set; }

    /// <summary>Whether it ended while it and all others served, and had done so for a moment.</summary>
    public bool EndedInTouch { get; set; }

    /// <summary>The instances from which a partition has hidden its end.</summary>
    public HashSet<Instance> EndedApartFrom { get; } = [];

    /// <summary>When it was last seen not to serve.</summary>
    public double LastIdle { get; set; }

    /// <summary>When it last deleted or outdated a snapshot that it had read.</summary>
    public double? TookOver { get; set; }

    /// <summary>While it was paused, or cut off from another instance, which may have ended since.</summary>
    public Periods Separations { get; } = new(clock);
}
