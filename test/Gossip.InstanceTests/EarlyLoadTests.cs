using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>Instances load the snapshot at their start. One that they do not reach takes it over, serves, and ends.</summary>
[Category("Medium")]
internal sealed class EarlyLoadTests
{
    private const string Saved = "start:acd ready wait:2 term:acd gone";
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

    [Test]
    public async Task It_gives_no_old_entries_to_an_instance_that_has_restarted_empty(
        [Values("registry", "folder", "own")] string layout, [Values("pause:c", "pause:c cut:c")] string fault)
    {
        string log = await CommandAsync("trace", $"{layout} 1 {Saved} start:c after:c:load {fault} start:a ready wait:5 kill:a "
            + "start:a ready resume wait:5");

        Assert.That(log, Does.Contain("passed").And.Contain("Error 232").And.Not.Match(OldAnswer));
    }

    [TestCase("folder 11 busy", "resume")]
    [TestCase("registry 22 busy", "resume")]
    [TestCase("folder 1", "hang:c:folder resume wait:2 allow")]
    public async Task Entries_are_discarded_if_a_link_comes_before_the_overdue_check(string layout, string resumption) => Assert.That(
        await ResultAsync($"{layout} start:a ready wait:2 term:a gone start:c after:c:load pause:c start:a wait:5 kill:a start:a "
            + $"after:a:serve {resumption} wait:5"),
        Is.EqualTo("passed CrashOfAll"));

    [Test]
    public async Task A_kill_between_the_takeover_and_the_first_link_is_a_crash_of_all() => Assert.That(
        await ResultAsync($"registry 1 {Saved} start:a wait:0.001 start:c wait:0.004 kill:a wait:3"), Is.EqualTo("passed CrashOfAll"));

    private static Task<string> TraceAsync(string layout, string cutOff, string end) => CommandAsync(
        "trace", $"{layout} 1 {Saved} cut:{cutOff} start:a wait:0.001 start:{cutOff} wait:25 {end} wait:30");
}
