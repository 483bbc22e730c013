namespace Gossip.Simulation.Scheduling;

/// <summary>Records the first work that came from another thread, so that the driving call can report it.</summary>
internal sealed class EscapeDetector
{
    private readonly TaskCompletionSource _escaped = new();
    private string? _first;

    /// <summary>Records what another thread did. Called on that thread.</summary>
    /// <returns>The report.</returns>
    internal string Report(string deed, int ownerThread)
    {
        string report = $"""
            {deed} from thread {Environment.CurrentManagedThreadId} ({NameOfCurrentThread()}), but the simulation runs on thread {ownerThread}: work escaped the scheduler.
            Start your code with VirtualNode.Start, and give it VirtualNode.Time.
            For code of no node, use Simulator.Start or VirtualCluster.Run, and Simulator.Time.
            After an await, a test can be on another thread: call Advance(TimeSpan.Zero) before Messenger.Start or a token's Cancel.
            A host and BackgroundService.StartAsync use the thread pool, and do not run in virtual time.
            Usual causes: Task.Run; ConfigureAwait(false); ChannelReader.ReadAllAsync; SemaphoreSlim.WaitAsync with a token or timeout; CancelAsync; CancelAfter on a linked source; Task.WhenEach; AsTask on a channel's ValueTask; WhenAny, WhenAll or WaitAsync over a TaskCompletionSource with RunContinuationsAsynchronously (a channel's Completion is one); real timers, sockets and files.
            It came from:
            {Environment.StackTrace}
            """;
        if (Interlocked.CompareExchange(ref _first, report, null) is null)
        {
            _escaped.TrySetResult();
        }

        return report;
    }

    /// <summary>Throws when work has escaped.</summary>
    internal void ThrowIfAny()
    {
        if (Volatile.Read(ref _first) is { } report)
        {
            throw new SimulationEscapedException(report);
        }
    }

    /// <summary>Waits in real time for an escape. Only called if the simulation has already failed.</summary>
    internal void WaitAndThrowIfAny(TimeSpan patience)
    {
        _escaped.Task.Wait(patience);
        ThrowIfAny();
    }

    private static string NameOfCurrentThread() =>
        Thread.CurrentThread.IsThreadPoolThread ? "of the thread pool" : Thread.CurrentThread.Name ?? "unnamed";
}
