using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>What the checker remembers of an instance. Times are in seconds.</summary>
internal sealed class History(VirtualClock clock)
{
    public double? FirstServed { get; set; }

    public double? LastServed { get; set; }

    /// <summary>When it last served before it was told to stop.</summary>
    public double? LastInCharge { get; set; }

    /// <summary>When it last had a majority, even if it took no more requests.</summary>
    public double? LastCurrent { get; set; }

    /// <summary>When it last took requests.</summary>
    public double LastOpen { get; set; }

    public bool ServedAtSignal { get; set; }

    /// <summary>Whether it ended while it and all others served, and had done so for a moment.</summary>
    public bool EndedInTouch { get; set; }

    /// <summary>The instances from which a partition has hidden its end.</summary>
    public HashSet<Instance> EndedApartFrom { get; } = [];

    /// <summary>When it was last seen not to serve.</summary>
    public double LastIdle { get; set; }

    /// <summary>When it deleted a save, or outdated it with an epoch.</summary>
    public List<double> Takeovers { get; } = [];

    /// <summary>When it last deleted a journal.</summary>
    public double? LastDeletion { get; set; }

    /// <summary>While it was paused, or cut off from another instance, which may have ended since.</summary>
    public Periods Separations { get; } = new(clock);

    /// <summary>The instances whose writes it has answered with, just after they had returned.</summary>
    public HashSet<Instance> Acquaintances { get; } = [];

    /// <summary>Those of them from which nothing has separated it since, and the time of that answer.</summary>
    public Dictionary<Instance, double> Companions { get; } = [];
}

/// <summary>A time in which instances may serve without each other.</summary>
/// <param name="Excuse">The exception that allows this.</param>
/// <param name="Began">When an instance began to serve without the others.</param>
internal sealed record Division(Excuse Excuse, double Began)
{
    /// <summary>When all instances were one cluster again.</summary>
    public double Ended { get; set; } = double.MaxValue;
}
