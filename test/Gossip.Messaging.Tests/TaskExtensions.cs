namespace Gossip.Messaging.Tests;

internal static class TaskExtensions
{
    /// <summary>Waits until the token is cancelled.</summary>
    public static async Task ForeverAsync(CancellationToken cancellationToken)
    {
        var never = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = cancellationToken.Register(() => never.TrySetCanceled(cancellationToken));
        await never.Task;
    }
}
