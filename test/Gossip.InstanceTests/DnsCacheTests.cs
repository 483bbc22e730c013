using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>Instances whose seeds are a name with cached answers and cached denials.</summary>
internal sealed class DnsCacheTests
{
    /// <summary>The cache has only the first instance, which has ended when the third starts.</summary>
    private const string TwoUpdates = "dns:30 container:abc start:a wait:35 start:b ready term:a gone start:c wait:16 ready term:b gone";

    [Test]
    [Category("Medium")]
    public async Task Two_quick_updates_keep_the_sessions([Values("seeds-none", "none")] string layout) =>
        Assert.That(await ResultAsync($"{layout} 1 {TwoUpdates}"), Is.EqualTo("passed"));

    [Test]
    [Category("Medium")]
    public async Task Without_the_setting_they_break_a_rule() =>
        Assert.That(await ResultAsync($"seeds-none 1 bug:undeclared {TwoUpdates}"), Does.Not.StartWith("passed"));
}
