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
    public async Task An_instance_that_stays_behind_reports_the_loss_before_its_time_is_over() => Assert.That(
        await ResultAsync($"registry 1 savetime:12 {Two} cut:a wait:0.01 kill:a wait:1 term:b wait:11.9 kill:b heal start:c"),
        Is.EqualTo("passed NoMajorityAtStop"));
}
