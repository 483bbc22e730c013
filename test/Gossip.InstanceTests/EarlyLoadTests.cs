using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>Instances load the snapshot at their start. One that they do not reach takes it over, serves, and ends.</summary>
[Category("Medium")]
internal sealed class EarlyLoadTests
{
    private const string OldAnswer = @" answered \d";

    [TestCase("registry", "kill:a")]
    [TestCase("folder", "kill:a")]
    [TestCase("own", "kill:a")]
    [TestCase("own", "term:a")]
    public async Task One_instance_discards_the_entries_and_reports_the_loss(string layout, string end) =>
        Assert.That(await TraceAsync(layout, "c", end), Does.Contain("passed").And.Contain("Error 232").And.Not.Match(OldAnswer));

    [Test]
    public async Task Two_instances_log_an_error_before_they_answer([Values("registry", "folder", "own")] string layout)
    {
        string log = await TraceAsync(layout, "cd", "kill:a");

        Assert.That(log, Does.Contain("passed").And.Contain("Error 228"));
        Assert.That(log[..log.IndexOf("Error 228", StringComparison.Ordinal)], Does.Not.Match(OldAnswer));
    }

    [Test]
    public async Task A_later_snapshot_in_the_same_folder_keeps_the_sessions(
        [Values("registry", "folder")] string layout, [Values("c", "cd")] string cutOff) =>
        Assert.That(await TraceAsync(layout, cutOff, "term:a"), Does.EndWith("passed").And.Not.Match("Error (228|232)"));

    private static Task<string> TraceAsync(string layout, string cutOff, string end) => CommandAsync(
        "trace", $"{layout} 1 start:acd ready wait:2 term:acd gone cut:{cutOff} start:a wait:0.001 start:{cutOff} wait:25 {end} wait:30");
}
