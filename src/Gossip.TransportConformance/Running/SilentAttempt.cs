using Gossip.Transports;

namespace Gossip.TransportConformance.Running;

/// <summary>A call of <c>ConnectAsync</c> that waits for the factory's silent address, so that a check can end it.</summary>
internal sealed class SilentAttempt
{
    /// <summary>
    /// How long the call runs before a check ends it. The call may block its thread, so nothing shows when it has begun to wait. If it
    /// takes longer to begin, a check can miss a fault, but does not fail.
    /// </summary>
    private static readonly TimeSpan TimeToBegin = TimeSpan.FromMilliseconds(100);

    private readonly Task<Stream> _connecting;

    private SilentAttempt(Task<Stream> connecting) => _connecting = connecting;

    /// <summary>Calls <c>ConnectAsync</c> on another thread, and gives it time to begin.</summary>
    /// <returns>
    /// The attempt; <see langword="null"/> if none waits. The factory may have no silent address, and a transport may open or refuse a
    /// stream without asking the other machine.
    /// </returns>
    public static async Task<SilentAttempt?> TryBeginAsync(CheckRun run, Peer peer, CancellationToken cancellationToken)
    {
        if (run.Factory.SilentAddress is not { } silent)
        {
            return null;
        }

        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<Stream> connecting = Task.Run(
            async () =>
            {
                called.SetResult();
                return run.Own(await peer.Transport.ConnectAsync(silent, cancellationToken));
            },
            CancellationToken.None);
        await called.Task;
        await Task.Delay(TimeToBegin, CancellationToken.None);

        bool hasEndedByItself = connecting.IsCompletedSuccessfully || connecting.Exception?.InnerException is TransportException;
        return hasEndedByItself ? null : new SilentAttempt(connecting);
    }

    /// <summary>Completes when the call has ended, and throws what it has thrown.</summary>
    public Task WaitAsync() => _connecting;
}
