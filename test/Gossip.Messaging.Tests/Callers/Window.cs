namespace Gossip.Messaging.Tests.Callers;

/// <summary>
/// The context and the scheduler of a UI thread. Work that is sent there would hang while that thread is blocked. Here it is counted, and
/// runs on the thread pool.
/// </summary>
internal sealed class Window : TaskScheduler
{
    private int _uses;

    public int Uses => Volatile.Read(ref _uses);

    /// <summary>Runs an action on this thread, with the window's context and scheduler.</summary>
    public void Run(Action action)
    {
        var task = new Task(_ => action(), state: this);
        SynchronizationContext.SetSynchronizationContext(new Context(this));
        task.RunSynchronously(this);
        Assert.That(SynchronizationContext.Current, Is.TypeOf<Context>(), "the caller keeps its context");
        task.GetAwaiter().GetResult();
    }

    protected override void QueueTask(Task task) => Use(() => TryExecuteTask(task));

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => task.AsyncState == this && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    private void Use(Action work)
    {
        Interlocked.Increment(ref _uses);
        ThreadPool.QueueUserWorkItem(_ => work());
    }

    private sealed class Context(Window window) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => window.Use(() => d(state));
    }
}
