using Gossip.Diagnostics;
using Gossip.Joining;
using Gossip.Members;
using Gossip.Tests.Members;

namespace Gossip.Tests.Joining;

public sealed class KnownSeedsTests
{
    [Test]
    public async Task The_latest_seeds_of_joins_are_remembered()
    {
        GossipOptions options = GossipOptions.Lan();
        var local = new LocalNode("a", RuleFixture.At("a"), [], RuleFixture.Versions);
        var known = new KnownSeeds(new NodeContext(options, local, new MemberTable(capacity: 1), new NodeDiagnostics(options)));
        for (int i = 0; i < 100; i++)
        {
            known.Remember([$"pod-{i}.internal"]);
        }

        (string[] seeds, _) = await known.AskAsync(SeedSearch.Alone, CancellationToken.None);

        Assert.That(seeds, Has.Length.EqualTo(64).And.Contains("pod-99.internal"));
    }
}
