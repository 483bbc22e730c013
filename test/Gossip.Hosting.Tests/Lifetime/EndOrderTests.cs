using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting.Tests.Lifetime;

/// <summary>The view of a cluster tells from <see cref="Cluster.Completion"/> whether a watch has thrown because the node failed.</summary>
public sealed class EndOrderTests
{
    private readonly HostFixture _hosts = new();

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_failure_reaches_Completion_before_any_watch()
    {
        var transport = new FaultingTransport(_hosts.Network.CreateTransport(_hosts.NextEndPoint()));
        Task<(Task Watch, bool HasEnded)> atCompletion = WatchAtCompletionAsync(await StartAsync(transport));

        transport.Fault();

        (Task watch, bool hasEnded) = await atCompletion.WaitAsync(Patience.Limit);
        Assert.That(hasEnded, Is.False);
        Assert.That(() => watch.WaitAsync(Patience.Limit), Throws.TypeOf<IOException>());
    }

    [Test]
    public async Task A_shutdown_ends_the_watches_before_Completion()
    {
        Cluster cluster = await StartAsync(new FaultingTransport(_hosts.Network.CreateTransport(_hosts.NextEndPoint())));
        Task<(Task Watch, bool HasEnded)> atCompletion = WatchAtCompletionAsync(cluster);

        await cluster.ShutdownAsync();

        Assert.That((await atCompletion.WaitAsync(Patience.Limit)).HasEnded, Is.True);
    }

    private async Task<Cluster> StartAsync(FaultingTransport transport)
    {
        IHost host = await _hosts.StartAsync(services => services.AddGossip(_hosts.Quick("hosted"))
            .Configure(options => options.Transport = transport)
            .ConfigureHosting(hosting => hosting.OnFault = ClusterFaultBehavior.Report));
        return host.Cluster();
    }

    /// <summary>Begins a watch while the node is completing, and tells whether it has ended before the node's next step.</summary>
    private static Task<(Task Watch, bool HasEnded)> WatchAtCompletionAsync(Cluster cluster) => cluster.Completion.ContinueWith(
        _ =>
        {
            Task watch = WatchAsync(cluster);
            return (watch, watch.IsCompleted);
        },
        CancellationToken.None,
        TaskContinuationOptions.HideScheduler,
        new InlineScheduler());

    private static async Task WatchAsync(Cluster cluster)
    {
        await foreach (NodeEvent _ in cluster.WatchAsync())
        {
        }
    }

    private sealed class InlineScheduler : TaskScheduler
    {
        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}
