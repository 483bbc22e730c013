using Gossip.Scheduling;

namespace Gossip.Hosting.Registry;

/// <summary>
/// Calls a store that may hang. Calls run on the thread pool, one at a time, so a store that never returns holds one thread, and a late write cannot
/// overtake the removal. The caller stops waiting in time in any case.
/// </summary>
internal sealed class RegistryCalls(TimeProvider time)
{
    /// <summary>How long a call may take. As long as database drivers allow for connecting.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    private Task _latest = Task.CompletedTask;

    /// <param name="call">The call.</param>
    /// <param name="cancellationToken">Ends the wait, but not the call: some drivers block while they cancel a statement.</param>
    /// <returns>Why the call failed, or <see langword="null"/> if it succeeded.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async Task<Exception?> TryAsync(Func<CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        try
        {
            await _latest.WaitAsync(Limit, time, cancellationToken);
            Task<Exception?> running = Task.Run(() => CallAsync(call), CancellationToken.None);
            _latest = running;
            return await running.WaitAsync(Limit, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return NoAnswer();
        }
    }

    private async Task<Exception?> CallAsync(Func<CancellationToken, Task> call)
    {
        using CancellationTokenSource deadline = time.CreateTimeout(Limit);
        try
        {
            await call(deadline.Token);
            return null;
        }
        catch (Exception exception)
        {
            return deadline.IsCancellationRequested ? NoAnswer() : exception;
        }
    }

    private static TimeoutException NoAnswer() => new($"It did not answer within {Limit.TotalSeconds:0} s.");
}
