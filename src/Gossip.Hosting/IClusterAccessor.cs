namespace Gossip.Hosting;

/// <summary>
/// Provides the cluster of the host to services that are created before the node starts: hosted services and the singletons that they need.
/// Services that are created later, such as endpoints, controllers and handlers, can have <see cref="Cluster"/> injected directly.
/// </summary>
public interface IClusterAccessor
{
    /// <summary>
    /// The cluster, or <see langword="null"/> before its node has started. The node starts before <c>StartAsync</c> of any hosted service.
    /// </summary>
    Cluster? Current { get; }

    /// <summary>
    /// Waits until the node has started. Do not await this in <c>StartingAsync</c> of a hosted service: the host starts them one after the other,
    /// and the node may be among the next ones.
    /// </summary>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>The cluster. If the host has tried to start the node and could not, the task fails with the reason.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <remarks>If the host never gets as far as the node, as with an invalid option, only the token is sure to end the wait.</remarks>
    Task<Cluster> WaitUntilStartedAsync(CancellationToken cancellationToken = default);
}
