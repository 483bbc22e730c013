using Gossip.InstanceTests.Checks;
using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>
/// Losses that need several faults together. docs/reference/guarantees.md names each limit. If a script passes because its cause is fixed,
/// move it to <see cref="FoundByExplorationTests"/>, and remove the limit there.
/// </summary>
[Category("Medium")]
internal sealed class KnownFailureTests
{
    [TestCase("seeds 1 late start:b wait:0.1 kill:b start:a ready wait:2 kill:a start:b ready wait:3", Rule.LossIsLogged)]
    [TestCase("seeds 1803827 late latency:25 start:d ready start:a wait:0.128 term:a:0 term:deb:2 gone start:a ready",
        Rule.StopKeepsSessions)]
    public async Task A_known_failure_still_fails(string script, Rule rule) =>
        Assert.That(await ResultAsync(script), Does.StartWith($"{rule}:"));
}
