using Gossip.Links;

namespace Gossip;

/// <summary>
/// All that <c>Gossip.Messaging</c> may use of a node beyond the public API. Besides this, it uses only helpers that hold no state of a node, such
/// as those in <see cref="Scheduling"/>. Can be called from any thread.
/// </summary>
internal interface IMessengerNode
{
    /// <summary>The node, with its public API.</summary>
    Cluster Cluster { get; }

    /// <summary>The options with which the node was started.</summary>
    GossipOptions Options { get; }

    /// <summary>Runs all work of the node: the thread pool, or a simulation.</summary>
    TaskScheduler Scheduler { get; }

    /// <summary>The seed of the node's random numbers in a simulation; otherwise <see langword="null"/>.</summary>
    int? RandomSeed { get; }

    /// <summary>Records whether a messenger runs. A link carries the data of only one.</summary>
    /// <returns>Whether one ran before the call.</returns>
    bool SetHasMessenger(bool value);

    /// <summary>Waits until the node has joined others, or its first attempt has failed. Completes immediately if it has no seeds.</summary>
    Task WaitForFirstSearchAsync(CancellationToken cancellationToken);

    /// <summary>Keeps a link with a member until the token is cancelled, and opens another one whenever it ends.</summary>
    /// <param name="member">The name of the member.</param>
    /// <param name="use">Uses a link until it ends.</param>
    /// <param name="foundForeign">Called when the member is of another implementation, which has no links.</param>
    /// <param name="cancellationToken">Says that the link is no longer needed.</param>
    Task KeepLinkAsync(string member, Func<Member, IDataLink, Task> use, Action foundForeign, CancellationToken cancellationToken);

    /// <summary>Returns the names of the failed members that the node still tries to reach.</summary>
    Task<string[]> FindLostAsync();

    /// <summary>Counts and logs a failure of the library.</summary>
    void PartFailed(string part, Exception exception);

    /// <summary>Counts and logs an exception of the application.</summary>
    void PolicyFailed(string policy, Exception exception);
}
