namespace Gossip.Hosting.Configuration;

/// <summary>Records that a cluster was added. There is one for each cluster and each way of adding it.</summary>
/// <param name="Name">The name under which the cluster was added.</param>
/// <param name="IsImplied">Whether the call has only named the cluster that it uses, as a job does.</param>
internal sealed record ClusterAddition(string Name, bool IsImplied);
