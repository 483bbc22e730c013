using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting.Order;

/// <summary>
/// Notices that the application is told to stop while Gossip holds up its start. A hosted service cannot end a start quietly: if it
/// throws, the host logs an error and throws too, and if it returns, the host starts the application. So the call to the service never
/// ends, and the <see cref="InterruptibleHost"/> stops waiting for it.
/// </summary>
internal sealed class StartInterruption(IHostApplicationLifetime? lifetime = null)
{
    private readonly TaskCompletionSource _happened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isWatched;

    public bool HasHappened => _happened.Task.IsCompleted;

    /// <summary>Returns a task that completes at an interruption. Without this call, an interrupted step throws.</summary>
    public Task WatchAsync()
    {
        _isWatched = true;
        return _happened.Task;
    }

    /// <summary>Ends as the steps do, unless they are interrupted.</summary>
    public async Task GuardAsync(Task steps)
    {
        try
        {
            await steps;
        }
        catch (OperationCanceledException)
        {
            if (!_isWatched || lifetime?.ApplicationStopping.IsCancellationRequested != true)
            {
                throw;
            }

            _happened.TrySetResult();
            await new TaskCompletionSource().Task;
        }
    }
}
