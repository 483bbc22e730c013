namespace Gossip.Hosting.Order;

/// <summary>What one part does in one step.</summary>
internal sealed class PartStep(HostStep step, Func<CancellationToken, Task> run)
{
    private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasBegun;

    public HostStep Step => step;

    /// <summary>Called instead, with the reason, if an earlier step of the start has failed. It may be called several times.</summary>
    public Action<Exception>? Skipped { get; init; }

    /// <summary>The first call runs the step, and later ones wait for it.</summary>
    /// <returns>Why it has failed; <see langword="null"/> if it has not.</returns>
    public async Task<Exception?> RunOnceAsync(CancellationToken cancellationToken)
    {
        if (!Interlocked.Exchange(ref _hasBegun, true))
        {
            try
            {
                await run(cancellationToken);
                _ended.SetResult(null);
            }
            catch (Exception exception)
            {
                _ended.SetResult(exception);
            }
        }

        return await _ended.Task;
    }
}
