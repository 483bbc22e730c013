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
}
