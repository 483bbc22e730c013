using Gossip.Hosting.Configuration;
using Gossip.Transports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Jobs.Running;

/// <summary>
/// Warns of a job that misses the application's cluster. It adds a second node, which has no seeds, so every instance runs the job.
/// </summary>
internal static class ClusterCheck
{
    public static void WarnOfOwnCluster(JobOptions job, IServiceProvider services)
    {
        ClusterAddition[] additions = [.. services.GetServices<ClusterAddition>()];
        string[] others = [.. additions.Select(addition => addition.Name).Except([job.Cluster])];
        if (others.Length == 0 || additions.Contains(new ClusterAddition(job.Cluster, IsImplied: false)))
        {
            return;
        }

        ILogger log = services.GetRequiredService<ILoggerFactory>().CreateGuardedLogger(JobLog.Category);
        log.HasOwnCluster(job.Name, job.Cluster, string.Join(" or ", others.Select(name => $"\"{name}\"")));
    }
}
