using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>An instance that is cut off does not take over while a successor of the others has the sessions.</summary>
[Category("Medium")]
internal sealed class SuccessorTests
{
    private const string Three = "start:a ready start:b ready start:c ready wait:6";

    [Test]
    public async Task It_waits_for_successors_that_have_not_renewed_their_entries_yet() =>
        Assert.That(await ResultAsync($"registry 1 {Three} cut:c wait:16 start:de wait:1 term:ab gone wait:12"), Is.EqualTo("passed"));

    [Test]
    public async Task The_successors_keep_serving_when_it_wakes_minutes_after_a_deployment()
    {
        string log = await TraceAsync(
            $"registry 1 container:abcde {Three} sleep:a wait:20 start:de ready term:bc gone wait:150 heal resume wait:25");

        Assert.That(log, Does.EndWith("passed").And.Not.Match("(d4|e5) +Warning 220"));
    }

    [TestCase("cut:c wait:16 start:de wait:7 term:ab")]
    [TestCase("cut:c wait:16 start:d wait:7 term:ab")]
    [TestCase("cut:a wait:16 term:b")]
    public async Task After_the_partition_it_compares_its_copy_before_it_serves(string steps) =>
        Assert.That(await ResultAsync($"registry 1 latency:25 {Three} {steps} gone wait:12"), Is.EqualTo("passed"));
}
