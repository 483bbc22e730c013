namespace Gossip.Messaging;

/// <summary>
/// Tells whether the messenger of the host has started. Most services do not need this: <see cref="Messenger"/> can be injected anywhere, and its
/// calls wait for the start.
/// </summary>
public interface IMessengerAccessor
{
    /// <summary>The messenger, or <see langword="null"/> before it has started. It starts before <c>StartAsync</c> of any hosted service.</summary>
    Messenger? Current { get; }

    /// <summary>Waits until the messenger has started. Do not await this in <c>StartingAsync</c> of a hosted service.</summary>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>The messenger. If it could not start, the task fails with the reason.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the host was disposed before it started.</exception>
    Task<Messenger> WaitUntilStartedAsync(CancellationToken cancellationToken = default);
}
