namespace Gossip.Hosting.Handlers;

/// <summary>Passes events to one handler. Registered under the name of its cluster.</summary>
internal interface IEventLoop
{
    /// <summary>Runs until the token is cancelled or the node has shut down.</summary>
    Task RunAsync(Cluster cluster, CancellationToken stopping);
}
