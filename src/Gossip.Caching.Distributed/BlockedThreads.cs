namespace Gossip.Caching.Distributed;

/// <summary>
/// Gives the thread pool one more thread for each that a synchronous call blocks. The calls wait for messages, which need a thread of the pool. By
/// itself the pool adds only a few a second, so dozens of waiting requests would keep those messages from ever being read in time.
/// </summary>
internal static class BlockedThreads
{
    /// <summary>The most threads that are added. Beyond that, the pool grows at its own pace.</summary>
    private const int Most = 500;

    // The pool belongs to the process, so its count does too.
    private static readonly Lock Gate = new();
    private static int s_added;

    /// <summary>Runs a call that blocks its thread.</summary>
    public static T Run<T>(Func<T> call)
    {
        bool hasAdded = Thread.CurrentThread.IsThreadPoolThread && TryAdd(1);
        try
        {
            return call();
        }
        finally
        {
            _ = hasAdded && TryAdd(-1);
        }
    }

    private static bool TryAdd(int threads)
    {
        lock (Gate)
        {
            ThreadPool.GetMinThreads(out int workers, out int ports);
            bool isAdded = s_added + threads <= Most && ThreadPool.SetMinThreads(workers + threads, ports);
            s_added += isAdded ? threads : 0;
            return isAdded;
        }
    }
}
