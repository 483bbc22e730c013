namespace Gossip.InteropTests;

/// <summary>
/// How long the protocol gives a member of a cluster of two on the LAN preset: no other member can confirm a suspicion, so it
/// lasts the minimum from the start.
/// </summary>
internal static class LanRules
{
    private const double SuspicionMultiplier = 4;
    private static readonly TimeSpan s_probeInterval = TimeSpan.FromSeconds(1);

    /// <summary>Suspicion multiplier × max(1, log10 2) × probe interval.</summary>
    public static TimeSpan MinimumSuspicion { get; } = SuspicionMultiplier * Math.Max(1, Math.Log10(2)) * s_probeInterval;

    /// <summary>
    /// The latest moment at which a node with <see cref="DetectCrashes"/> declares a killed peer failed: a probe interval until it is
    /// probed, one until the probe has failed,
    /// two for a peer that was killed before the node first watched it, and what a busy machine may add. The peer's machine
    /// refuses connections then, so there is no suspicion to wait for.
    /// </summary>
    public static TimeSpan LatestCrash { get; } = (4 * s_probeInterval) + TimeSpan.FromSeconds(1.5);

    /// <summary>Options of a node that gives Go members the quick verdict too.</summary>
    public static GossipOptions DetectCrashes(GossipOptions options) => options with { DetectCrashesOfGoMembers = true };

    /// <summary>Options of a node that does not care whether connections are refused.</summary>
    public static GossipOptions WaitForSuspicions(GossipOptions options) => options with { Limits = new() { RestartTime = Timeout.InfiniteTimeSpan } };

    /// <summary>
    /// The latest moment at which a dead member is given up: a probe interval until it is probed, one until the probe has failed,
    /// the suspicion, and what a busy machine may add.
    /// </summary>
    public static TimeSpan LatestFailure { get; } = (2 * s_probeInterval) + MinimumSuspicion + TimeSpan.FromSeconds(4);
}
