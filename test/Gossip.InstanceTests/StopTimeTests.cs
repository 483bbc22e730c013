using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>A stop uses the time that it has.</summary>
[Category("Medium")]
internal sealed class StopTimeTests
{
    private const string Two = "start:a ready start:b ready wait:6";

    [TestCase(10, "passed NoMajorityAtStop")]
    [TestCase(40, "passed")]
    public async Task The_younger_of_two_saves_if_it_has_the_time_to_give_up_a_lost_machine(int saveTime, string result) => Assert.That(
        await ResultAsync($"registry 1 savetime:{saveTime} {Two} cut:a wait:0.01 kill:a wait:1 term:b wait:25 gone heal start:c"),
        Is.EqualTo(result));

    [Test]
    public async Task An_instance_waits_for_its_majority_no_longer_than_the_host_allows() => Assert.That(
        await ResultAsync($"registry 1 savetime:40 hosttime:5 {Two} cut:a wait:0.01 kill:a wait:1 term:b wait:25 gone heal start:c"),
        Is.EqualTo("passed NoMajorityAtStop"));

    [Test]
    public async Task A_newcomer_that_stops_unready_finds_a_snapshot_completed_after_its_start() => Assert.That(
        await ResultAsync("registry 75 start:a ready wait:2 term:a:0 start:b after:b:link start:c after:c:link term:c:0 wait:0.378 "
            + "term:b:0 after:b:end start:d ready"),
        Is.EqualTo("passed"));

    [TestCase(6, false)]
    [TestCase(12, true)]
    public async Task A_newcomer_that_stops_unready_looks_for_a_snapshot_while_it_has_time(int seconds, bool reportsLoss)
    {
        string trace = await TraceAsync(
            "registry 1 latency:25 start:a ready wait:2 start:b after:b:link wait:0.17 sever:b term:a:0 wait:2 "
            + $"hang:b term:b:0 wait:{seconds} allow heal gone start:d ready");

        Assert.That(trace.Contains("Error 260", StringComparison.Ordinal), Is.EqualTo(reportsLoss), trace);
    }

    [Test]
    public async Task An_instance_that_stays_behind_reports_the_loss_before_its_time_is_over() => Assert.That(
        await ResultAsync($"registry 1 savetime:12 {Two} cut:a wait:0.01 kill:a wait:1 term:b wait:11.9 kill:b heal start:c"),
        Is.EqualTo("passed NoMajorityAtStop"));
}
