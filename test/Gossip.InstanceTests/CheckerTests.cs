using Gossip.InstanceTests.Checks;
using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>An exception excuses only what it names. Each script passes, and fails with a planted bug.</summary>
[Category("Medium")]
internal sealed class CheckerTests
{
    private const string Two = "start:a ready start:b ready wait:2";

    [Test]
    public Task A_takeover_does_not_excuse_a_former_majority_that_serves_on() =>
        CatchesAsync("registry 1", "unlisted", $"{Two} cut:b deny:a wait:25", Rule.NoOldAnswer);

    [Test]
    public Task A_kill_does_not_excuse_a_save_that_had_enough_time() =>
        CatchesAsync("registry 1", "stall", $"{Two} term:ab:8 wait:5 kill:ab", Rule.StopKeepsSessions);

    [Test]
    public Task The_cut_of_a_machine_without_an_instance_excuses_no_missing_save() =>
        CatchesAsync("registry 1", "stall", $"{Two} term:ab:0 cut:e wait:10 kill:ab start:a", Rule.StopKeepsSessions);

    [Test]
    public Task A_lost_machine_excuses_no_missing_save_of_the_majority() =>
        CatchesAsync("folder 1", "stall", $"{Two} cut:b kill:b wait:3 term:a wait:10 kill:a", Rule.StopKeepsSessions);

    [Test]
    public async Task A_loss_at_the_graceful_stop_of_a_survivor_is_no_crash_of_all() => Assert.That(
        await ResultAsync($"registry 1 container:ab {Two} pause:b wait:3 kill:a resume term:b gone start:a"),
        Does.StartWith("passed").And.EndWith("NoMajorityAtStop"));

    [Test]
    public Task A_survivor_without_a_registry_must_log_that_it_lacks_writes() =>
        CatchesAsync("seeds-own 1 container:a", "mute", $"{Two} cut:b wait:3 kill:a wait:20", Rule.OldAnswerIsLogged);

    [Test]
    public Task An_instance_must_serve_while_the_other_is_paused() =>
        CatchesAsync("registry 1", "deaf", $"{Two} pause:a wait:5", Rule.ServiceGoesOn);

    [Test]
    public Task A_new_instance_must_serve_once_it_is_ready() =>
        CatchesAsync("registry 1", "cold", "start:a ready wait:6 start:b ready wait:2", Rule.ServiceGoesOn);

    [Test]
    public Task An_instance_must_serve_when_it_continues_after_a_pause() =>
        CatchesAsync("registry 1", "dizzy", $"{Two} wait:4 pause:b wait:3 resume wait:2", Rule.ServiceGoesOn);

    [Test]
    public Task The_last_instance_must_log_that_it_does_not_save() =>
        CatchesAsync("seeds-own 1", "mute", $"{Two} cut:a kill:a wait:2 term:b gone", Rule.LossIsLogged);

    [Test]
    public Task A_normal_start_must_raise_no_alarm([Values("warning", "error")] string level) =>
        CatchesAsync("registry 1", level, Two, Rule.NoFalseAlarm);

    [Test]
    public async Task A_lone_start_counts_if_its_only_answers_come_after_its_signal() => Assert.That(
        await ResultAsync("own 900569 busy start:a start:b ready term:ab:5 gone start:a start:c ready pause:c pause:a "
            + "start:b ready wait:0.037 term:b:0"),
        Does.StartWith("passed"));

    private static async Task CatchesAsync(string layout, string bug, string steps, Rule rule)
    {
        Assert.That(await ResultAsync($"{layout} {steps}"), Does.StartWith("passed"));
        Assert.That(await ResultAsync($"{layout} bug:{bug} {steps}"), Does.StartWith($"{rule}:"));
    }
}
