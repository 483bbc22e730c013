using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.Kernel;

/// <summary>A test starts the loops of its application as production does, outside the simulation.</summary>
public sealed class TestThreadLoopTests
{
    [Test]
    public void A_receive_loop_runs_in_the_simulation([Values] bool hasRunnerContext, [Values] bool capturesContext)
    {
        using VirtualCluster cluster = Joined(2);
        var witness = new ThreadWitness(cluster.Simulator);
        Task loop = Begin(hasRunnerContext, async () =>
        {
            await foreach (UserMessage _ in cluster.Nodes[1].Cluster.ReceiveAsync().ConfigureAwait(capturesContext))
            {
                witness.See();
            }
        });

        Send(cluster);
        Send(cluster);
        cluster.Nodes[1].Leave();
        cluster.Advance(1.Seconds());

        Assert.That((witness.Seen, loop.Status), Is.EqualTo((2, TaskStatus.RanToCompletion)));
    }

    [Test]
    public void A_watch_whose_body_awaits_at_the_first_event_runs_in_the_simulation([Values] bool hasRunnerContext)
    {
        using VirtualCluster cluster = Joined(3);
        var witness = new ThreadWitness(cluster.Simulator);
        Cluster node = cluster.Nodes[0].Cluster;
        Task loop = Begin(hasRunnerContext, async () =>
        {
            await foreach (NodeEvent _ in node.WatchAsync())
            {
                await node.PingAsync(cluster.Nodes[1].Cluster.LocalMember);
                witness.See();
            }
        });

        cluster.Advance(1.Seconds());
        cluster.Nodes[2].Leave();
        cluster.Advance(1.Seconds());

        Assert.That((witness.Seen, loop.IsCompleted), Is.EqualTo((4, false)));
    }

    [Test]
    public void A_loop_that_is_cancelled_between_steps_ends_immediately([Values] bool hasReceived)
    {
        using VirtualCluster cluster = Joined(2);
        using var stop = new CancellationTokenSource();
        Task loop = ReceiveAsync(cluster.Nodes[1], () => Task.CompletedTask, stop.Token);
        if (hasReceived)
        {
            Send(cluster);
        }

        stop.Cancel();

        Assert.That(loop.IsCanceled);
        Assert.DoesNotThrow(() => cluster.Advance(1.Seconds()));
    }

    [Test]
    public async Task A_test_reads_what_has_arrived_without_a_step_and_keeps_its_context()
    {
        using VirtualCluster cluster = Joined(2);
        Send(cluster);
        SynchronizationContext? before = SynchronizationContext.Current;
        string? text = null;

        await foreach (UserMessage message in cluster.Nodes[1].Cluster.ReceiveAsync())
        {
            text = message.Text();
            break;
        }

        Assert.That((text, SynchronizationContext.Current), Is.EqualTo(("hello", before)));
    }

    [Test]
    public void Another_thread_may_read_what_has_arrived_between_steps()
    {
        using VirtualCluster cluster = Joined(2);
        Send(cluster);
        Task<UserMessage>? read = null;

        OnAnotherThread(() => read = cluster.Nodes[1].Cluster.ReceiveAsync().FirstAsync().AsTask());

        Assert.That(read?.IsCompletedSuccessfully, Is.True);
        Assert.DoesNotThrow(() => cluster.Advance(1.Seconds()));
    }

    [Test]
    public void A_loop_that_begins_on_another_thread_fails_the_next_step()
    {
        using VirtualCluster cluster = Joined(2);

        OnAnotherThread(() => _ = ReceiveAsync(cluster.Nodes[1], () => Task.CompletedTask, CancellationToken.None));

        Assert.That(
            () => cluster.Advance(1.Seconds()), Throws.TypeOf<SimulationEscapedException>().With.Message.Contains("Simulator.Start"));
    }

    [Test]
    public void A_loop_whose_body_waits_for_another_thread_fails_the_next_step()
    {
        using VirtualCluster cluster = Joined(2);
        var work = new TaskCompletionSource();
        _ = ReceiveAsync(cluster.Nodes[1], () => work.Task, CancellationToken.None);
        Send(cluster);

        OnAnotherThread(work.SetResult);

        Assert.That(() => cluster.Advance(1.Seconds()), Throws.TypeOf<SimulationEscapedException>());
    }

    private static Task Begin(bool hasRunnerContext, Func<Task> loop)
    {
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext? runner = hasRunnerContext ? new RunnerContext() : null;
        SynchronizationContext.SetSynchronizationContext(runner);
        try
        {
            Task task = loop();
            Assert.That(SynchronizationContext.Current, Is.SameAs(runner), "the test keeps its context");
            return task;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private static async Task ReceiveAsync(VirtualNode node, Func<Task> handle, CancellationToken cancellationToken)
    {
        await foreach (UserMessage _ in node.Cluster.ReceiveAsync(cancellationToken))
        {
            await handle();
        }
    }

    private static void Send(VirtualCluster cluster)
    {
        cluster.Send(cluster.Nodes[0], cluster.Nodes[1].Cluster.LocalMember, Bytes("hello"));
        cluster.Advance(1.Seconds());
    }

    private static void OnAnotherThread(Action action)
    {
        var thread = new Thread(action.Invoke);
        thread.Start();
        thread.Join();
    }

    /// <summary>Posts to the thread pool, as the contexts of test runners do. Awaits ignore an instance of the base class itself.</summary>
    private sealed class RunnerContext : SynchronizationContext;
}
