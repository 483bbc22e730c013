using Gossip.Messaging.Requests;

namespace Gossip.Messaging.Tests.Requests;

/// <summary>A graceful shutdown lets the application finish the requests that it is answering.</summary>
public sealed class StopWithRequestsTests
{
    /// <summary>More than a shutdown takes that waits for no handler.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private MessengerFixture _messengers;

    /// <summary>The one that stops.</summary>
    private Messenger Worker => _messengers[1];

    [SetUp]
    public void Start() => _messengers = new MessengerFixture(2);

    [TearDown]
    public void End() => _messengers.Dispose();

    [Test]
    public void A_running_handler_answers_before_the_messenger_stops([Values(0, 1)] int asker)
    {
        Answer("work");
        Task<double?> asking = Ask("work", seconds: 1, asker);

        TimeSpan took = Stop();

        Assert.That(_messengers.Cluster.Run(() => asking), Is.EqualTo(1));
        Assert.That(took, Is.EqualTo(TimeSpan.FromSeconds(1)).Within(Moment));
    }

    [Test]
    public void A_running_handler_can_still_write_and_publish_and_ask()
    {
        List<Received<int>> received = _messengers.Collect<int>(0, "numbers");
        ReplicatedMap<int>[] maps = [_messengers[0].Map<int>("map"), Worker.Map<int>("map")];
        _messengers[0].Answer<int, int>((number, _, _) => new(number + 1));
        Worker.Request<double, double>("work").Answer(async (seconds, asker, token) =>
        {
            await DelayAsync(seconds, token);
            await maps[1].SetAsync("key", 1, token);
            await Worker.PublishAsync("numbers", 2, token);
            return await Worker.AskAsync<int, int>(asker, 2, token);
        });
        Task<double?> asking = Ask("work", seconds: 1);

        Stop();

        Assert.That((maps[0]["key"], received.Single().Message, _messengers.Cluster.Run(() => asking)), Is.EqualTo((1, 2, (double?)3)));
    }

    [Test]
    public void A_slow_handler_holds_up_the_stop_only_for_its_time()
    {
        Answer("work");
        Task<double?> asking = Ask("work", seconds: 8);

        TimeSpan took = Stop();

        Assert.That(took, Is.EqualTo(RunningHandlers.TimeToFinish).Within(Moment));
        Assert.That(_messengers.Cluster.Run(() => asking), Is.Null);
    }

    [Test]
    public void A_later_request_is_answered_but_not_waited_for()
    {
        Answer("work");
        _ = Ask("work", seconds: 0.5);
        Task stopping = BeginStop();

        Task<double?> quick = Ask("work", seconds: 0.1);
        Task<double?> slow = Ask("work", seconds: 1);
        _messengers.Advance(0.5);

        Assert.That(stopping.IsCompleted);
        Assert.That(_messengers.Cluster.Run(() => Task.WhenAll(quick, slow)), Is.EqualTo(new double?[] { 0.1, null }));
    }

    [Test]
    public void A_host_that_is_out_of_time_ends_the_wait([Values] bool beforeTheStop)
    {
        Answer("work");
        _ = Ask("work", seconds: 1);
        if (!beforeTheStop)
        {
            _ = BeginStop();
        }

        Worker.Hurry();

        Assert.That(Stop(), Is.LessThan(Moment));
    }

    [TestCase("gossip: save circuit")]
    [TestCase("signalr/serves hub")]
    [TestCase("Microsoft.AspNetCore.OutputCaching/tags")]
    public void A_handler_of_a_package_of_Gossip_is_not_waited_for(string name)
    {
        Answer(name);
        _ = Ask(name, seconds: 1);

        Assert.That(Stop(), Is.LessThan(Moment));
    }

    [Test]
    public void A_request_that_is_over_does_not_hold_up_the_stop([Values(0, 1)] int asker)
    {
        Answer("work");
        _ = Ask("work", seconds: 0.5, asker);
        Worker.Request<double, double>("fault").Answer((_, _, _) => throw new InvalidOperationException());
        _ = Ask("fault", seconds: 0, asker);
        _messengers.Advance(1);

        Assert.That(Stop(), Is.LessThan(Moment));
    }

    [Test]
    public void A_messenger_whose_node_has_ended_waits_for_no_handler()
    {
        Answer("work");
        _ = Ask("work", seconds: 8, asker: 1);
        _messengers.Cluster.Run(() => Worker.Cluster.ShutdownAsync());

        Assert.That(Stop(), Is.LessThan(Moment));
    }

    private Task DelayAsync(double seconds, CancellationToken token) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), _messengers.Cluster.Simulator.Time, token);

    /// <summary>Each answer takes as many seconds as its request says.</summary>
    private void Answer(string name) => Worker.Request<double, double>(name).Answer(async (seconds, _, token) =>
    {
        await DelayAsync(seconds, token);
        return seconds;
    });

    /// <summary>Returns when the handler has begun.</summary>
    /// <returns>The answer; <see langword="null"/> if the request fails.</returns>
    private Task<double?> Ask(string name, double seconds, int asker = 0)
    {
        Request<double, double> request = _messengers[asker].Request<double, double>(name);
        Task<double?> asking = _messengers.Cluster.Simulator.Start(TryAskAsync);
        _messengers.Advance(0.02);
        return asking;

        async Task<double?> TryAskAsync()
        {
            try
            {
                return await request.AskAsync(Worker.Cluster.LocalMember, seconds);
            }
            catch (RequestFailedException)
            {
                return null;
            }
        }
    }

    private Task BeginStop()
    {
        Task stopping = _messengers.Cluster.Simulator.Start(async () => await Worker.DisposeAsync());
        _messengers.Advance(0.01);
        return stopping;
    }

    private TimeSpan Stop()
    {
        TimeSpan start = _messengers.Cluster.Elapsed;
        _messengers.Cluster.Run(async () => await Worker.DisposeAsync());
        return _messengers.Cluster.Elapsed - start;
    }
}
