namespace Gossip.Messaging.Tests;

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

    [TestCase(0)]
    [TestCase(7)]
    [TestCase(9)]
    [TestCase(19)]
    public void Bytes_that_are_not_a_report_are_ignored(int length) => Assert.That(MemberReport.Read(new byte[length]), Is.Null);
}
