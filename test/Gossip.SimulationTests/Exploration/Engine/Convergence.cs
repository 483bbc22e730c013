using Gossip.Members;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>
/// Checks that views converge when faults stop: in the end, the live members of each running node are exactly the running nodes, with
/// their current addresses, metadata and runs.
/// </summary>
internal static class Convergence
{
    public const string Name = "views converge when faults stop";

    /// <summary>The accepted probability that two nodes do not exchange their states by chance.</summary>
    private const double NegligibleChance = 1e-6;

    /// <summary>
    /// Returns the time in which views must become equal, if the running nodes are connected by the members that they list as live. It is
    /// the sum of: twice a round of probes by a node with the worst health score and the longest suspicion (a stale member fails, or
    /// refutes and fails again); the time until failed members are forgotten, with the reaper's quarter; and enough push/pulls that a
    /// given pair of nodes has met, except in one case in a million.
    /// </summary>
    /// <param name="options">The options of the nodes.</param>
    /// <param name="nodes">The number of running nodes, or of members that one of them lists as live, if that is larger.</param>
    public static TimeSpan Bound(GossipOptions options, int nodes)
    {
        TimeSpan probes = options.ProbeInterval * options.Limits.AwarenessMaximumMultiplier * Math.Max(1, (2 * nodes) - 1);
        TimeSpan suspicion = options.Limits.SuspicionMaximumTimeoutMultiplier
            * ClusterScale.SuspicionTimeout(options.SuspicionMultiplier, nodes, options.ProbeInterval);
        TimeSpan forgetting = (options.GossipToTheDeadTime * 1.25) + TimeSpan.FromSeconds(1);
        double meetings = nodes <= 2 ? 2 : Math.Ceiling(Math.Log(NegligibleChance) / Math.Log(1 - (1.0 / (nodes - 1))));
        TimeSpan exchanges = (ClusterScale.PushPullInterval(options.PushPullInterval, nodes) + options.StreamTimeout) * meetings;
        return (2 * (probes + suspicion)) + forgetting + exchanges;
    }

    /// <summary>Returns the first difference between a view and the running nodes, or <see langword="null"/> if there is none.</summary>
    public static string? FindDifference(IReadOnlyList<PlannedNode> running)
    {
        foreach (PlannedNode observer in running)
        {
            Cluster cluster = observer.Life!.Cluster;
            foreach (PlannedNode other in running)
            {
                Member own = other.Life!.Cluster.LocalMember;
                if (!cluster.TryGetMember(other.Name, out Member? seen) || !seen.IsLive || !seen.EndPoint.Equals(own.EndPoint))
                {
                    return $"{observer.Name} lists {other.Name}, which runs as {own}, as {seen?.ToString() ?? "unknown"}.";
                }

                if (!seen.MetadataArray.AsSpan().SequenceEqual(own.MetadataArray))
                {
                    return $"{observer.Name} lists {seen} with different metadata than {own} has.";
                }

                if (seen.RunId != own.RunId)
                {
                    return $"{observer.Name} lists {seen} with run {seen.RunId}, but it has run {own.RunId}.";
                }
            }

            if (cluster.AliveCount != running.Count)
            {
                Member ghost = cluster.Members.First(member => running.All(node => node.Name != member.Name));
                return $"{observer.Name} lists {ghost} as live, but it is not running.";
            }
        }

        return null;
    }

    /// <summary>Returns the groups of running nodes that do not list members of other groups as live. They can never meet again.</summary>
    public static IReadOnlyList<IReadOnlyList<PlannedNode>> FindGroups(IReadOnlyList<PlannedNode> running)
    {
        var groups = new List<List<PlannedNode>>();
        foreach (PlannedNode node in running)
        {
            List<List<PlannedNode>> met = [.. groups.Where(group => group.Any(other => Meet(node, other)))];
            groups.RemoveAll(met.Contains);
            groups.Add([.. met.SelectMany(group => group), node]);
        }

        return groups;
    }

    private static bool Meet(PlannedNode one, PlannedNode other) => one.Life!.Sees(other.Life!) || other.Life!.Sees(one.Life!);
}
