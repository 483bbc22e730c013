namespace Gossip.Jobs;

/// <summary>Tells where the jobs of the application run. If the cluster has a name, that is the key of the service.</summary>
public interface IJobMonitor
{
    /// <summary>Returns the jobs that this instance has registered, as it sees them now.</summary>
    /// <returns>The jobs, in the order of their registration.</returns>
    IReadOnlyList<JobStatus> GetJobs();
}
