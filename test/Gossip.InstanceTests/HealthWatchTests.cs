using Gossip.InstanceTests.Checks;
using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>An instance that has rejected or held all its writes for 30 s is not healthy.</summary>
[Category("Medium")]
internal sealed class HealthWatchTests
{
    private const string Two = "start:a ready start:b ready wait:2";

    [TestCase($"{Two} cut:b")]
    [TestCase($"store {Two} outage")]
    [TestCase($"store {Two} outage:Hangs")]
    public async Task A_health_check_that_always_passes_breaks_the_rule(string fault)
    {
        Assert.That(await ResultAsync($"none 1 {fault} wait:35"), Does.StartWith("passed"));
        Assert.That(await ResultAsync($"none 1 bug:cheerful {fault} wait:35"), Does.StartWith($"{Rule.TroubleIsReported}:"));
    }

    [Test]
    public async Task A_shorter_fault_need_not_be_reported() =>
        Assert.That(await ResultAsync($"none 1 bug:cheerful store {Two} outage wait:25"), Does.StartWith("passed"));
}
