using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>Each way in which the backing store can fail. The checker judges all answers, and that all work again afterwards.</summary>
[Category("Medium")]
internal sealed class StoreFaultTests
{
    private const string Two = "start:a ready start:b ready wait:6";

    private static readonly string[] Faults = Enum.GetNames<World.StoreFault>();
    private static readonly string[] Roles = ["Behind", "Shared"];

    [Test]
    public async Task The_log_and_the_health_check_name_a_failing_store_until_it_works(
        [ValueSource(nameof(Faults))] string fault, [ValueSource(nameof(Roles))] string role)
    {
        string trace = await TraceAsync($"none 1 store role:{role} {Two} outage:{fault} wait:30 health:ab allow wait:5 health:ab");

        string[] phases = trace.Split("---- allow");
        foreach (string instance in (string[])["a1", "b2"])
        {
            Assert.That(phases[0].AsSpan().Count($"{instance}  Error"), Is.InRange(1, 2));
            Assert.That(phases[0], Does.Match($@"{instance}  Error \d+: The backing store"));
            Assert.That(phases[0], Does.Match($"{instance}  is Degraded: .*The backing store"));
            Assert.That(phases[^1], Does.Contain($"{instance}  is Healthy").And.Contain($"{instance}  Information 1002:"));
        }

        Assert.That(trace, Does.EndWith("passed"));
    }

    [Test]
    public async Task Reads_from_memory_go_on_while_the_store_fails([ValueSource(nameof(Faults))] string fault)
    {
        string trace = await TraceAsync($"none 1 store {Two} keep:a outage:{fault} wait:30 recall:ab");

        Assert.That(trace, Does.Contain("a1  recalls the session").And.Contain("b2  recalls the session").And.EndWith("passed"));
    }

    /// <summary>The visitors rest, because their requests would wait for the store, as they do without Gossip.</summary>
    [Test]
    public async Task A_stop_ends_in_time_while_the_store_fails([ValueSource(nameof(Faults))] string fault)
    {
        string trace = await TraceAsync($"none 1 store {Two} rest wait:0.2 outage:{fault} wait:8 term:ab:0 wait:5 allow");

        Assert.That(trace.Split("---- allow")[0], Does.Contain("a1  exits").And.Contain("b2  exits"));
        Assert.That(trace, Does.EndWith("passed"));
    }

    /// <summary>The longest calls outlast two attempts at a read. The visitors then rest, because each write takes minutes.</summary>
    [Test]
    public async Task A_slow_store_takes_writes(
        [Values("crawl:0.5", "crawl:4", "rest wait:1 crawl:25")] string slowness, [ValueSource(nameof(Roles))] string role)
    {
        string trace = await TraceAsync($"none 1 store role:{role} {Two} {slowness} wait:5 keep:a keep:b allow wait:30 recall:ab");

        Assert.That(trace, Does.Contain("a1  recalls the session").And.Contain("b2  recalls the session").And.EndWith("passed"));
    }

    [Test]
    public async Task The_entries_leave_a_slow_store()
    {
        string trace = await TraceAsync($"none 1 store {Two} keep:a crawl:0.5 bare:c ready recall:c");

        Assert.That(trace, Does.Contain("c3  recalls the session").And.EndWith("passed"));
    }

    /// <summary>The marker is read with each new epoch, which a short partition brings.</summary>
    [Test]
    public async Task Writes_go_on_after_one_read_has_hung(
        [Values("EpochRead", "MarkerRead cut:b wait:3 heal")] string call, [ValueSource(nameof(Roles))] string role)
    {
        string trace = await TraceAsync($"none 1 store role:{role} {Two} stick:{call} wait:20 works:ab health:ab");

        Assert.That(trace, Does.Contain("a1  is Healthy").And.Contain("b2  is Healthy").And.EndWith("passed"));
    }

    /// <summary>The visitors rest while the listing hangs, because their writes would time out.</summary>
    [TestCase("stick:MarkerRead bare:c wait:20 works:abc")]
    [TestCase("stick:EntryRead bare:c wait:20 works:abc")]
    [TestCase("rest stick:Listing bare:c wait:340")]
    public async Task A_move_ends_after_one_read_has_hung(string steps)
    {
        string trace = await TraceAsync($"none 1 store {Two} keep:a {steps} recall:c");

        Assert.That(trace, Does.Contain("c3  recalls the session").And.EndWith("passed"));
    }

    [Test]
    public async Task A_trial_write_that_hangs_is_repeated()
    {
        string trace = await TraceAsync($"none 1 store {Two} outage:RefusesWrites wait:3 stick:TrialWrite wait:15 health:ab");

        Assert.That(trace, Does.Contain("a1  is Healthy").And.Contain("b2  is Healthy").And.EndWith("passed"));
    }

    /// <summary>It may still land, and would then replace a later epoch.</summary>
    [Test]
    public async Task A_write_of_the_epoch_that_hangs_is_reported_and_not_repeated()
    {
        string trace = await TraceAsync("none 1 store stick:EpochWrite start:a wait:60 health:a");

        Assert.That(trace, Does.Match(@"a1  is Degraded: .*It has not answered for [56]\d s").And.EndWith("passed"));
    }
}
