namespace Gossip.Hosting;

/// <summary>
/// Handles the messages of other nodes in the background (<c>AddGossipMessageHandler</c>). A new instance is created for each message, in its
/// own scope, unless the type was registered with another lifetime.
/// </summary>
/// <remarks>
/// Every handler receives every message, in order of arrival. Handlers do not wait for each other until one of them is 16 messages behind.
/// Then messages wait in the inbox (<see cref="GossipLimits.InboxDepth"/>). Do not call <see cref="Cluster.ReceiveAsync"/> if there are
/// handlers: they do not receive the messages that it returns. A stop does not wait for the messages that a handler has not finished, even
/// if their senders were told that they had arrived. They are dropped, and a warning gives their number.
/// </remarks>
public interface IGossipMessageHandler
{
    /// <summary>Handles one message. The next message follows when the returned task has completed.</summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellationToken">Cancelled when the host stops, after the node has left. The handler must respond to it.</param>
    /// <returns>A task that completes when the message has been handled. Exceptions are logged, and the next message follows.</returns>
    ValueTask HandleAsync(UserMessage message, CancellationToken cancellationToken);
}
