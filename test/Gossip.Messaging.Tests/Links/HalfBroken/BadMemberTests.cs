using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>What a bad member costs the others, and what they say of it.</summary>
[Category("Long")]
public sealed class BadMemberTests
{
    [Test]
    public void Writes_stop_waiting_for_a_lossy_member_and_each_member_names_it_once()
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Loss) { Percent = 30, Length = 90 });

        run.Suffer();

        Assert.That(run.Checks.SlowWrites, Is.LessThan(0.05));
        foreach (BadInstance instance in run.Healthy.Append(run.Bad))
        {
            Assert.That(Warnings(instance), Has.Length.EqualTo(1).And.All.StartWith($"{run.Bad} is unstable"));
            Assert.That(instance.Messenger.GetStatistics().UnstableMembers.Single().Key, Is.EqualTo(run.Bad.Node.Name));
        }
    }

    [Test]
    public void A_member_that_loses_most_packets_does_not_give_the_others_up()
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Loss) { Percent = 80, Length = 60 });

        run.Suffer();

        Assert.That(run.Checks.Faults, Is.Empty);
        Assert.That(run.Bad.Logs.Of(run.Bad.Messenger, 224), Is.Empty);
    }

    [Test]
    public void A_member_in_a_crash_loop_gets_shards_again_after_a_minute([Values(0.05, 1)] double down)
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Crashes) { Down = down, Length = 25 });
        int[] own = Plain(run.Bad);

        run.Suffer();
        Assert.That(run.Healthy.SelectMany(Plain), Is.EquivalentTo(Enumerable.Range(0, BadInstance.ShardCount)));
        Assert.That(Warnings(run.Healthy[0]), Has.Length.EqualTo(1).And.All.StartWith($"{run.Bad} is unstable. Its process crashes"));

        run.Checks.Advance(65);
        Assert.That(Plain(run.Bad), Is.Not.Empty.And.EqualTo(own));
        Assert.That(run.Healthy[0].Messenger.GetStatistics().UnstableMembers, Is.Empty);
    }

    [Test]
    public void A_single_quick_restart_moves_no_shard_and_causes_no_warning()
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Crashes));
        int[] own = Plain(run.Bad);

        run.Crash(CrashKind.ProcessLost);
        for (int step = 0; step < 100; step++)
        {
            Assert.That(run.Healthy.SelectMany(Plain).Intersect(own), Is.Empty);
            run.Checks.Advance(0.1);
        }

        Assert.That(Plain(run.Bad), Is.Not.Empty.And.EqualTo(own));
        Assert.That(run.Healthy.SelectMany(Warnings), Is.Empty);
    }

    [Test]
    public void A_member_that_stalls_again_and_again_keeps_serving()
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Pauses) { Down = 1, Up = 1, Length = 20 });

        run.Suffer();

        Assert.That(run.Bad.Sessions.IsBehind, Is.False);
        Assert.That(run.Healthy.SelectMany(Warnings), Is.Empty);
    }

    [Test]
    public void Jobs_leave_a_member_whose_link_is_clogged()
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Delay) { Percent = 100, Length = 40 });
        Assert.That(run.Bad.Work.Select(work => work.Group), Does.Contain("jobs"));
        Array.ForEach(run.Healthy, other => other.Start(async () => await other.Messenger.Subscribe<byte[]>().AddAsync("bulk")));
        run.Checks.Advance(1);
        run.Bad.Start(async () => await run.Bad.Messenger.PublishAsync("bulk", new byte[3 << 20]));

        run.Suffer();

        Assert.That(run.Checks.Faults, Is.Empty);
        Assert.That(run.Healthy.Sum(other => other.Work.Count(work => work.Group == "jobs")), Is.EqualTo(BadInstance.ShardCount));
    }

    [Test]
    public void A_member_that_only_seems_to_keep_crashing_causes_no_second_holder()
    {
        using var run = new BadRun(new BadPlan(1, BadFault.Cuts));
        for (int aborts = 0; aborts < 3; aborts++)
        {
            run.Sever().Dispose();
            run.Checks.Advance(7);
        }

        using Partition cut = run.Sever();
        run.Checks.Advance(3);

        Assert.That(run.Healthy.SelectMany(Plain).Intersect(Plain(run.Bad)), Is.Empty);
        Assert.That(run.Checks.Faults, Is.Empty);
    }

    private static int[] Plain(BadInstance instance) =>
        [.. instance.Work.Where(work => work.Group == "orders").Select(work => work.Shard).Order()];

    private static string[] Warnings(BadInstance instance) =>
        [.. instance.Logs.Of(instance.Messenger, 253).Select(record => record.Message)];
}
