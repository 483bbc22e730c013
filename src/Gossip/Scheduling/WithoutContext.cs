namespace Gossip.Scheduling;

/// <summary>
/// Keeps work off the caller's <see cref="SynchronizationContext"/>, because a desktop application may block that while its host starts
/// or stops. Unlike <c>ConfigureAwait(false)</c>, this leaves the work on the caller's <see cref="TaskScheduler"/>, as the simulator needs.
/// </summary>
internal static class WithoutContext
{
    public static Task Run(Func<Task> work)
    {
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return work();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
