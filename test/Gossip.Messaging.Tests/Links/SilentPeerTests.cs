using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Links;

/// <summary>A member that falls silent costs one wait, not one for each call.</summary>
public sealed class SilentPeerTests
{
    private const double Immediately = 0.01;

    [Test]
    public void Only_the_first_subscription_waits_for_a_lost_machine()
    {
        using var messengers = new MessengerFixture(3);
        messengers.Cluster.Nodes[2].Crash(CrashKind.MachineLost);

        Assert.That(SecondsToSubscribe(messengers, "first"), Is.EqualTo(1).Within(Immediately));
        for (int i = 0; i < 50; i++)
        {
            Assert.That(SecondsToSubscribe(messengers, $"later {i}"), Is.GreaterThan(0).And.LessThan(Immediately), "it waits only for the healthy member");
            messengers.Advance(0.2);
        }
    }

    [Test]
    public void Subscriptions_that_begin_during_the_first_wait_end_with_it()
    {
        using var messengers = new MessengerFixture(3);
        messengers.Cluster.Nodes[2].Crash(CrashKind.MachineLost);
        Task first = messengers.Cluster.Simulator.Start(async () => await messengers[0].Subscribe<int>().AddAsync("first"));
        messengers.Advance(0.8);

        Assert.That(first.IsCompleted, Is.False);
        Assert.That(SecondsToSubscribe(messengers, "second"), Is.EqualTo(0.2).Within(Immediately));
    }

    [Test]
    public void A_member_that_is_heard_again_is_waited_for_again()
    {
        using var messengers = new MessengerFixture(2);
        messengers.Cluster.Nodes[1].Pause();
        SecondsToSubscribe(messengers, "first");
        List<Received<int>> received = messengers.Collect<int>(0, "unconfirmed");
        messengers.Cluster.Nodes[1].Resume();
        messengers.Advance(0.1);
        messengers.Publish(1, "unconfirmed", 7);
        messengers.Advance(0.1);
        messengers.Cluster.Nodes[1].Pause();

        Assert.That(received.Select(message => message.Message), Is.EqualTo((int[])[7]));
        Assert.That(SecondsToSubscribe(messengers, "second"), Is.EqualTo(1).Within(Immediately));
    }

    [Test]
    public void A_slow_handler_does_not_make_its_member_silent()
    {
        using var messengers = new MessengerFixture(2);
        messengers[1].Answer<int, int>(async (number, _, cancellationToken) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(number), messengers.Cluster.Simulator.Time, cancellationToken);
            return number;
        });
        Task<int> slow = messengers.Cluster.Simulator.Start(() => messengers[0].AskAsync<int, int>(MemberOf(messengers, 1), 8));
        messengers.Advance(1.1);

        Assert.That(messengers.Cluster.Run(() => messengers[0].AskAsync<int, int>(MemberOf(messengers, 1), 2)), Is.EqualTo(2));
        messengers.Advance(1.1);
        Assert.That(SecondsToSubscribe(messengers, "topic"), Is.GreaterThan(0));
        Assert.That(slow.IsCompleted, Is.False);
    }

    [Test]
    public void Requests_and_flushes_do_not_wait_for_a_silent_suspect()
    {
        using MessengerFixture messengers = WithSilentSuspect(out _);
        RequestFailedException? refusal = null;
        FlushFailedException? failure = null;
        List<Answer<int>> answers = [];

        double seconds = SecondsOf(messengers, async () =>
        {
            refusal = await FailureOfAsync<RequestFailedException>(messengers[0].AskAsync<int, int>(MemberOf(messengers, 2), 1));
            failure = await FailureOfAsync<FlushFailedException>(messengers[0].FlushAsync());
            await foreach (Answer<int> answer in messengers[0].AskAllAsync<int, int>(1))
            {
                answers.Add(answer);
            }
        });

        Assert.That(seconds, Is.LessThan(Immediately));
        Assert.That(refusal?.Failure, Is.EqualTo(RequestFailure.NotConnected));
        Assert.That(failure?.Members, Is.EqualTo((string[])[messengers[2].NodeName]));
        Assert.That(answers.Select(answer => answer.Failure?.Failure), Is.EquivalentTo((RequestFailure?[])[null, null, RequestFailure.NotConnected]));
    }

    [Test]
    public void A_request_that_already_waits_outlasts_a_pause_and_later_ones_work()
    {
        using MessengerFixture messengers = WithSilentSuspect(out Task<int> first);
        messengers.Cluster.Nodes[2].Resume();
        messengers.Advance(Immediately);

        Assert.That(first.IsCompletedSuccessfully);
        Assert.That(messengers.Cluster.Run(() => messengers[0].AskAsync<int, int>(MemberOf(messengers, 2), 2)), Is.EqualTo(2));
    }

    [Test]
    public void The_stop_still_waits_for_a_silent_suspect()
    {
        using MessengerFixture messengers = WithSilentSuspect(out _);
        messengers.Publish(0, "topic", 1);
        Task stopping = messengers.Cluster.Simulator.Start(async () => await messengers[0].DisposeAsync());
        messengers.Advance(2.5);
        Assert.That(stopping.IsCompleted, Is.False);

        messengers.Cluster.Nodes[2].Resume();
        messengers.Advance(0.5);
        Assert.That(stopping.IsCompletedSuccessfully);
    }

    [TestCase(CrashKind.ProcessLost, 0.5)]
    [TestCase(CrashKind.ContainerLost, 1.5)]
    public void A_request_waits_for_a_connection_only_until_the_end_is_known(CrashKind kind, double longest)
    {
        using var messengers = new MessengerFixture(3);
        messengers.Advance(0.1); // watches begin 50 ms after a join
        Member member = MemberOf(messengers, 2);
        messengers.Cluster.Nodes[2].Crash(kind);
        messengers.Advance(Immediately);
        Func<Task> ask = async () => Assert.That(await FailureOfAsync<RequestFailedException>(messengers[0].AskAsync<int, int>(member, 1)), Is.Not.Null);

        Assert.That(SecondsOf(messengers, ask), Is.GreaterThan(0.3).And.LessThan(longest));
        Assert.That(SecondsOf(messengers, ask), Is.Zero);
    }

    /// <summary>Three members that repeat numbers. The last is paused, has not answered a request for a second, and is suspected.</summary>
    private static MessengerFixture WithSilentSuspect(out Task<int> request)
    {
        var messengers = new MessengerFixture(3);
        messengers.Messengers.ForEach(messenger => messenger.Answer<int, int>((number, _, _) => new(number)));
        messengers.Advance(0.1); // the greetings are still under way
        messengers.Cluster.Nodes[2].Pause();
        request = messengers.Cluster.Simulator.Start(() => messengers[0].AskAsync<int, int>(MemberOf(messengers, 2), 1));
        messengers.Advance(1);
        Assert.That(messengers.Cluster.RunUntil(
            () => messengers.Cluster.Nodes[0].StateOf(messengers.Cluster.Nodes[2]) == MemberState.Suspect, TimeSpan.FromSeconds(3)));
        return messengers;
    }

    private static Member MemberOf(MessengerFixture messengers, int node) => messengers.Cluster.Nodes[node].Cluster.LocalMember;

    private static double SecondsToSubscribe(MessengerFixture messengers, string topic) =>
        SecondsOf(messengers, async () => await messengers[0].Subscribe<int>().AddAsync(topic));

    private static double SecondsOf(MessengerFixture messengers, Func<Task> call) => messengers.Cluster.Run(async () =>
    {
        TimeProvider time = messengers.Cluster.Simulator.Time;
        long began = time.GetTimestamp();
        await call();
        return time.GetElapsedTime(began).TotalSeconds;
    });

    private static async Task<T?> FailureOfAsync<T>(Task call)
        where T : Exception
    {
        try
        {
            await call;
            return null;
        }
        catch (T failure)
        {
            return failure;
        }
    }
}
