using System.Net;
using Gossip.Members;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Members;

public sealed class LoadSheddingTests
{
    [TestCase(false, false, 100, "")]
    [TestCase(true, false, 3, "misses answers, few suspects, no gossip")]
    [TestCase(true, false, 100, "misses answers, few suspects, no gossip, no crash checks")]
    [TestCase(false, true, 100, "no pushes, no name")]
    [TestCase(true, true, 100, "misses answers, few suspects, no gossip, no crash checks, no pushes, no name, no accusations, no claims")]
    public void A_node_leaves_out_more_if_it_is_late_in_a_flood(bool isLate, bool isFlood, int members, string leftOut)
    {
        GossipOptions options = GossipOptions.Lan() with { TimeProvider = new FakeTimeProvider() };
        var table = new MemberTable(members);
        for (int i = 0; i < members; i++)
        {
            table.Add(new Member($"node-{i}", new IPEndPoint(IPAddress.Loopback, 1 + i)));
        }

        var load = new LoadShedding(options, table, new NewsFlood(table, options) { IsFetching = isFlood });

        load.NoteLateness(TimeSpan.FromSeconds(isLate ? 1 : 0));

        (string Name, bool Holds)[] decisions =
        [
            ("misses answers", load.MayMissAnswers),
            ("few suspects", load.AsksFewSuspects),
            ("no gossip", load.LeavesUpdatesToProbes(queued: 33)),
            ("no crash checks", load.LeavesCrashesToProbes(brokenLinks: 3)),
            ("no pushes", load.LeavesUpdatesToGossip(queuedAccusations: 33)),
            ("no name", !load.InsistsOnName),
            ("no accusations", !load.RelaysAccusations),
            ("no claims", !load.TryCheckClaim()),
        ];
        Assert.That(string.Join(", ", decisions.Where(decision => decision.Holds).Select(decision => decision.Name)), Is.EqualTo(leftOut));
        Assert.That(load.LeavesUpdatesToProbes(queued: 32) || load.LeavesUpdatesToGossip(queuedAccusations: 32), Is.False);
    }
}
