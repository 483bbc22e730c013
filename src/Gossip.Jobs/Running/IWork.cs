namespace Gossip.Jobs.Running;

/// <summary>What an instance does while it has a job.</summary>
internal interface IWork
{
    /// <summary>Works until it has to end. It may then throw <see cref="OperationCanceledException"/>.</summary>
    /// <param name="ending">Ends the work in order.</param>
    /// <param name="aborting">Ends it immediately. Cancelled after <paramref name="ending"/>, or with it.</param>
    Task RunAsync(CancellationToken ending, CancellationToken aborting);

    /// <summary>Adds what this work knows to the status of its job.</summary>
    JobStatus Describe(JobStatus status) => status;
}
