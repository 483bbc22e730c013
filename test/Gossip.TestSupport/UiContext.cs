namespace Gossip.TestSupport;

/// <summary>
/// The context and the scheduler of a UI thread. Work that is sent there would hang while that thread is blocked. Here it is counted, and
/// runs on the thread pool.
/// </summary>
internal sealed class UiContext : TaskScheduler
{
    private int _uses;

    public int Uses => Volatile.Read(ref _uses);

    /// <summary>Makes a call as a UI thread does, and asserts that it completes without that thread.</summary>
    public static async Task AssertNotNeededAsync(Func<Task> call)
    {
        var ui = new UiContext();
        Task running = Task.CompletedTask;
        ui.Run(() => running = call());
        await running.WaitAsync(Patience.Limit);
        Assert.That(ui.Uses, Is.Zero);
    }

    /// <summary>Runs an action on this thread, with this context and scheduler.</summary>
    public void Run(Action action)
    {
        var task = new Task(_ => RunAndCheck(), state: this);
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new Context(this));
        task.RunSynchronously(this);
        SynchronizationContext.SetSynchronizationContext(before);
        task.GetAwaiter().GetResult();

        void RunAndCheck()
        {
            action();
            Assert.That(SynchronizationContext.Current, Is.TypeOf<Context>(), "the caller keeps its context");
        }
    }

    protected override void QueueTask(Task task) => Use(() => TryExecuteTask(task));

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        task.AsyncState == this && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    private void Use(Action work)
    {
        Interlocked.Increment(ref _uses);
        ThreadPool.QueueUserWorkItem(_ => work());
    }

    private sealed class Context(UiContext ui) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => ui.Use(() => d(state));
    }
}
