namespace Gossip.Jobs.Running;

/// <summary>Reports the jobs of one cluster.</summary>
internal sealed class JobMonitor(IEnumerable<Job> jobs) : IJobMonitor
{
    public IReadOnlyList<JobStatus> GetJobs() => [.. jobs.Select(job => job.Status)];
}
