namespace Gossip.Messaging.Tests.Wiring;

/// <summary>What members tell each other about their measurements.</summary>
internal sealed class ReportTests
{
    [Test]
    public void A_member_reports_its_health_its_links_and_its_round_trips()
    {
        using var fixture = new MessengerFixture(nodes: 3);
        fixture.Advance(seconds: 10);

        MemberReport? report = fixture.Cluster.Run(() => fixture[0].AskForReportAsync(fixture[1].Cluster.LocalMember, CancellationToken.None));

        Assert.That((report!.HealthScore, report.LinkCount), Is.EqualTo((0, 2)));
        Assert.That(report.GetRoundTrip("node-1"), Is.Null);
        Assert.That(new[] { "node-0", "node-2" }.Select(name => report.GetRoundTrip(name)?.TotalMicroseconds), Has.All.InRange(1, 100_000));
    }

    [Test]
    public void A_member_reports_its_maps_only_to_one_that_asks_for_them()
    {
        using var fixture = new MessengerFixture(nodes: 2);
        fixture.Cluster.Run(() => fixture[1].Map<int>("prices").SetAsync("apples", 3).AsTask());
        fixture.Advance(seconds: 10);
        Member member = fixture[1].Cluster.LocalMember;

        MemberReport? report = fixture.Cluster.Run(() => fixture[0].AskForReportAsync(member, CancellationToken.None));
        byte[] former = fixture.Cluster.Run(() => fixture[0].Request<byte[], byte[]>("gossip: report").AskAsync(member, []));

        Assert.That(report!.Maps, Has.Count.EqualTo(1).And.EqualTo(fixture[1].GetStatistics().MapDetails));
        Assert.That(report.LinkCount, Is.EqualTo(1));
        Assert.That(former, Has.Length.EqualTo(20), "the health score, the links and one round trip");
    }

    [TestCase("91 97 A161 01 02 C3 03 04 05", true, Description = "a field of a later version")]
    [TestCase("91 97 A161 01 02 C3 03 04 9105", false)]
    [TestCase("91 95 A161 01 02 C3 03 04", false)]
    [TestCase("91 96 C0 01 02 C3 03 04", false)]
    [TestCase("91 96 A161 01 02 01 03 04", false)]
    [TestCase("DD7FFFFFFF", false)]
    public void The_maps_of_a_report_are_read_unless_they_are_malformed(string maps, bool isValid)
    {
        MemberReport? report = MemberReport.Read([.. Convert.FromHexString($"FFFFFFFF{maps.Replace(" ", "", StringComparison.Ordinal)}"), .. new byte[8]]);

        var expected = new MapStatistics { Name = "a", Entries = 1, Bytes = 2, IsBehind = true, Evicted = 3, Expired = 4 };
        Assert.That(report?.Maps, Is.EqualTo(isValid ? new[] { expected } : null));
    }

    [TestCase(0)]
    [TestCase(7)]
    [TestCase(9)]
    [TestCase(19)]
    public void Bytes_that_are_not_a_report_are_ignored(int length) => Assert.That(MemberReport.Read(new byte[length]), Is.Null);
}
