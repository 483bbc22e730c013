using Gossip.Hosting.Running;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Hosting.Health;

/// <summary>Checks whether this node is a healthy member of its cluster.</summary>
internal sealed class GossipHealthCheck(
    ClusterAccessor accessor, GossipHostingOptions hosting, IEnumerable<IClusterReadiness> parts, Func<string?> findFailedLoop)
    : IHealthCheck
{
    private const int MostFailuresReported = 3;

    /// <inheritdoc />
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(accessor is { IsRunning: true, Current: { } cluster }
            ? WithFailedLoop(Check(cluster, context))
            : new HealthCheckResult(context.Registration.FailureStatus, $"The node of {accessor.Description} is not running."));

    /// <summary>Only degrades: the same defect may hit all instances. A part that cannot serve says that it is not ready.</summary>
    private HealthCheckResult WithFailedLoop(HealthCheckResult result) => findFailedLoop() is { } failure
        ? new HealthCheckResult(
            result.Status == HealthStatus.Healthy ? HealthStatus.Degraded : result.Status,
            $"{result.Description} {failure}",
            data: result.Data)
        : result;

    private HealthCheckResult Check(Cluster cluster, HealthCheckContext context)
    {
        MemberSnapshot members = cluster.Members;
        int score = cluster.HealthScore;
        Dictionary<string, object> data = DataOf(cluster, members, score);
        if (cluster.LocalMember.State == MemberState.Left)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, $"This node has left {accessor.Description}.", data: data);
        }

        if (parts.Select(part => part.NotReadyReason).FirstOrDefault(reason => reason is not null) is { } notReady)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, notReady, data: data);
        }

        string warning = string.Join(' ', parts.OfType<IHealthWarning>().Select(part => part.Warning).OfType<string>());
        if (members.Count == 1 && cluster.JoinState == JoinState.Joining)
        {
            HealthStatus alone = hosting.AloneStatus == HealthStatus.Unhealthy ? context.Registration.FailureStatus : hosting.AloneStatus;
            if (alone != HealthStatus.Healthy && cluster.JoinFailures.Count == 0 && !members.Departed.Any())
            {
                // If this node counted as ready now, a rolling deployment could stop the others before they know this node.
                return new HealthCheckResult(context.Registration.FailureStatus, "This node has just started and is looking for other members.", data: data);
            }

            string failures = string.Join("; ", cluster.JoinFailures.Take(MostFailuresReported));
            if (alone != HealthStatus.Healthy && cluster.IsRefused)
            {
                // The others are there. If this node counted as ready, a rolling deployment would replace them all by nodes with the same mistake.
                return new HealthCheckResult(context.Registration.FailureStatus, $"This node is alone: a seed is running, but joining it failed. {failures}", data: data);
            }

            string text = $"This node is alone, although seeds are configured. {failures}".TrimEnd();
            return warning.Length > 0 && alone != HealthStatus.Unhealthy
                ? HealthCheckResult.Degraded($"{text} {warning}", data: data)
                : new HealthCheckResult(alone, text, data: data);
        }

        if (cluster.HasNamesake)
        {
            return HealthCheckResult.Degraded(
                $"Another node has the same name as this node, '{cluster.LocalMember.Name}'. The other members cannot see this node until that node has gone.", data: data);
        }

        if (cluster.PacketReachability == PacketReachability.Blocked)
        {
            return HealthCheckResult.Degraded(
                "The other members answer over TCP but not over UDP, so failures are found late and messages may be lost. Open the node's port for both.", data: data);
        }

        if (warning.Length > 0)
        {
            return HealthCheckResult.Degraded(warning, data: data);
        }

        return score >= hosting.DegradedHealthScore
            ? HealthCheckResult.Degraded($"The health score is {score}: this node is slow, overloaded or badly connected.", data: data)
            : HealthCheckResult.Healthy($"{members.Count} members.", data);
    }

    private static Dictionary<string, object> DataOf(Cluster cluster, MemberSnapshot members, int score)
    {
        int suspects = members.Count(member => member.State == MemberState.Suspect);
        int failed = members.Departed.Count(member => member.State == MemberState.Failed);
        int left = members.Departed.Count(member => member.State == MemberState.Left);
        return new Dictionary<string, object>
        {
            ["node"] = cluster.LocalMember.Name,
            ["alive"] = members.Count - suspects,
            ["suspect"] = suspects,
            ["failed"] = failed,
            ["left"] = left,
            ["healthScore"] = score,
        };
    }
}
