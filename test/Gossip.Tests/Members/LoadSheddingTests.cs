using System.Net;
using Gossip.Members;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Members;

public sealed class LoadSheddingTests
{
    [TestCase(false, false, 100, "")]
    [TestCase(true, false, 3, "misses answers, no gossip")]
    [TestCase(true, false, 100, "misses answers, no gossip, no crash checks")]
    [TestCase(false, true, 100, "no pushes, no name")]
    [TestCase(true, true, 100, "misses answers, no gossip, no crash checks, no pushes, no name, no accusations, no claims")]
    public void A_node_leaves_out_more_if_it_is_late_in_a_flood(bool isLate, bool isFlood, int members, string leftOut)
    {
        LoadShedding load = NewLoad(new FakeTimeProvider(), members, ProtocolRules.All, isFlood);

        load.NoteLateness(TimeSpan.FromSeconds(isLate ? 1 : 0));

        (string Name, bool Holds)[] decisions =
        [
            ("misses answers", load.MayMissAnswers),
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

    [TestCase(100, 1, false)]
    [TestCase(100, 2, true)]
    [TestCase(32, 3, false)]
    public void Repeated_lateness_in_a_large_cluster_slows_probes_and_batches_joins(int members, int times, bool yields)
    {
        var time = new FakeTimeProvider();
        LoadShedding load = NewLoad(time, members, ProtocolRules.All);

        for (int i = 0; i < times; i++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            load.NoteLateness(TimeSpan.FromSeconds(1));
        }

        Assert.That(load.NoteArrival(together: 1), Is.False, "a single join is no flood");
        Assert.That((load.LowestHealthScore, load.NoteArrival(together: 5), load.AsksSeed), Is.EqualTo((yields ? 3 : 0, yields, !yields)));
    }

    [TestCase(251, 29, true, ExpectedResult = true)]
    [TestCase(251, 30, true, ExpectedResult = false)]
    [TestCase(250, 0, true, ExpectedResult = false)]
    [TestCase(5000, 0, false, ExpectedResult = false)]
    public bool Lateness_counts_for_thirty_probe_intervals(int milliseconds, int secondsAgo, bool hasRule)
    {
        var time = new FakeTimeProvider();
        LoadShedding load = NewLoad(time, members: 3, hasRule ? ProtocolRules.All : ProtocolRules.Memberlist);

        load.NoteLateness(TimeSpan.FromMilliseconds(milliseconds));
        time.Advance(TimeSpan.FromSeconds(secondsAgo));

        return load.MayMissAnswers;
    }

    internal static LoadShedding NewLoad(TimeProvider time, int members, ProtocolRules rules, bool isFlood = false)
    {
        GossipOptions options = GossipOptions.Lan() with { TimeProvider = time, Rules = rules };
        var table = new MemberTable(members);
        for (int i = 0; i < members; i++)
        {
            table.Add(new Member($"node-{i}", new IPEndPoint(IPAddress.Loopback, 1 + i)));
        }

        return new LoadShedding(options, table, new NewsFlood(table, options) { IsFetching = isFlood });
    }
}
