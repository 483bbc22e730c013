using Gossip.InstanceTests.Scripts;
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

    [Test]
    [Category("Long")]
    [Category("Release")]
    public async Task The_first_seeds_break_no_rule([Range(1, 100)] int seed) =>
        Assert.That(await ResultAsync(Draw(seed)), Does.StartWith("passed"), Draw(seed));

    [Test]
    [Explorer]
    public void Fresh_seeds_break_no_rule() => Seeds.Explore(seed =>
    {
        // The helper is synchronous, and this thread has nothing else to do.
        if (!ResultAsync(Draw(seed)).GetAwaiter().GetResult().StartsWith("passed", StringComparison.Ordinal))
        {
            throw new InvalidOperationException(CommandAsync("shrink", Draw(seed)).GetAwaiter().GetResult());
        }
    });

    /// <summary>
    /// Returns the script of a seed, with a cache of up to 30 s. As in the manifest, the port bypasses a mesh: a proxy before an ended
    /// seed looks like a wrong key.
    /// </summary>
    private static string Draw(int seed)
    {
        Script script = ScriptDrawer.Draw(seed);
        IEnumerable<string> steps = script.Steps.Where(step => !step.StartsWith("mesh", StringComparison.Ordinal));
        return $"{script with { Steps = [$"dns:{new Random(~seed).GetItems([2, 5, 15, 30], 1)[0]}", .. steps] }}";
    }
}
