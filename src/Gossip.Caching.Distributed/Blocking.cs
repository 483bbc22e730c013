using Gossip.Scheduling;

namespace Gossip.Caching.Distributed;

/// <summary>The interface demands synchronous writes.</summary>
internal static class Blocking
{
    /// <summary>A write must not continue in the context of the thread that it blocks, such as that of a Blazor circuit.</summary>
    public static void Run(Func<Task> write)
    {
        Task writing = CallerContext.Hide(write);
        writing.GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="Run(Func{Task})"/>
    public static T Run<T>(Func<Task<T>> call)
    {
        Task<T> calling = CallerContext.Hide(call);
        return calling.GetAwaiter().GetResult();
    }
}
