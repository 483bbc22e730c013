namespace Gossip.Messaging;

/// <summary>
/// Tells whether the messenger of the host has started. Most services do not need this: <see cref="Messenger"/> can be injected anywhere, and its
/// calls wait for the start. Only the services that the node itself uses, such as its transport or a member filter, cannot inject it.
/// </summary>
public interface IMessengerAccessor
{
    /// <summary>The messenger, or <see langword="null"/> before it has started. It starts before <c>StartAsync</c> of any hosted service.</summary>
    Messenger? Current { get; }

    /// <summary>Waits until the messenger has started. Do not await this in <c>StartingAsync</c> of a hosted service.</summary>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>The messenger. If the host has tried to start it or its node and could not, the task fails with the reason.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the host was disposed before it started.</exception>
    /// <remarks>If the host never gets as far as the node, as with an invalid option, the wait lasts until one of those happens.</remarks>
    Task<Messenger> WaitUntilStartedAsync(CancellationToken cancellationToken = default);
}
