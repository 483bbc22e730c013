using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>The scripts that the explorer has printed for seeds that failed.</summary>
internal sealed class FoundByExplorationTests
{
    [Test]
    public Task Two_newcomers_wait_for_an_instance_that_was_paused_soon_after_its_start() =>
        PassesAsync("folder 763 start:c ready wait:1.2 pause:c start:a wait:4 start:b wait:2 resume");

    [Test]
    public Task A_newcomer_that_is_stopped_gets_no_vote_by_itself() => PassesAsync(
        "own 1673 start:c start:a wait:1.2 start:b wait:2.114 kill:b heal wait:0.511 cut:c wait:1.454 "
        + "start:b after:b:join term:b:8 term:ca:0.3");

    [Test]
    public Task A_start_that_has_waited_for_the_registry_logs_a_loss() => PassesAsync("none 209 start:d wait:1.697 kill:d start:c");

    [Test]
    public Task A_second_instance_does_not_hide_the_loss_from_the_first() =>
        PassesAsync("own 2628 latency:3 start:b ready wait:1.2 kill:b wait:1.136 start:a ready start:b ready");

    [Test]
    public Task Entries_leave_a_store_that_was_used_before_the_place_was_decided() =>
        PassesAsync("folder 1630 store start:a start:b wait:1.2 kill:b kill:a check bare:d");

    [Test]
    public Task A_stopping_instance_spares_a_save_whose_journal_it_cannot_see_yet() => PassesAsync(
        "folder 1519 late start:a ready start:e ready wait:1.2 term:a:0 term:e:2 after:ae:save start:b ready wait:0.267 term:b:8 "
        + "wait:1.375 pause:b wait:2.3 gone resume gone start:a ready");

    [Test]
    public Task Two_newcomers_wait_for_an_instance_that_was_cut_off_before_their_link() =>
        PassesAsync("folder 6138 start:a ready start:b after:b:join cut:a start:c ready");

    [Test]
    public Task A_save_is_deleted_only_when_the_other_newcomer_has_its_entries() => PassesAsync(
        "seeds 6569 late latency:3 start:c start:e ready start:a ready start:b after:b:load term:e:0.3 term:adbc:0.3 gone start:a start:b");

    [Test]
    public Task A_newcomer_that_has_outdated_a_save_writes_its_own() => PassesAsync(
        "folder 635 slow latency:10 start:a ready wait:1 term:a:0.3 after:a:save start:b "
        + "after:b:join after:a:end after:b:file term:b:2 gone");

    [Test]
    public Task A_write_after_a_move_waits_until_all_read_from_the_new_place([Values(26, 56, 60)] int seed) =>
        PassesAsync($"own {seed} store latency:25 start:b ready start:e ready wait:1.2 bare:c ready wait:0.588 term:c gone wait:3");

    private static async Task PassesAsync(string script) => Assert.That(await ResultAsync(script), Does.StartWith("passed"), script);
}
