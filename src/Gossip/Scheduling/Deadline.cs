namespace Gossip.Scheduling;

/// <summary>
/// A token for application code, cancelled after a timeout or when another token is cancelled. The application may register callbacks on it. One
/// that throws must not end the process, as it would on a timer's thread. One that blocks must not hold up the shutdown.
/// </summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source = new();
    private readonly Action? _first;
    private readonly ITimer _timer;
    private readonly CancellationTokenRegistration _registration;

    /// <param name="timeout">The time after which the token is cancelled.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="cancellationToken">Cancels the token earlier.</param>
    /// <param name="first">Called before the callbacks of the application, which may block.</param>
    public Deadline(TimeSpan timeout, TimeProvider timeProvider, CancellationToken cancellationToken, Action? first = null)
    {
        _first = first;
        _timer = timeProvider.CreateGuardedTimer(static deadline => ((Deadline)deadline!).End(), this, timeout, Timeout.InfiniteTimeSpan);
        _registration = cancellationToken.UnsafeRegister(
            static timer => ((ITimer)timer!).Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan), _timer);
    }

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _timer.Dispose();
        _source.Dispose();
    }

    private void End()
    {
        _first?.Invoke();
        _source.Cancel();
    }
}
