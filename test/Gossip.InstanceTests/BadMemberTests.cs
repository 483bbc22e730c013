using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>The oldest of three instances half works.</summary>
[Category("Long")]
internal sealed class BadMemberTests
{
    private const string Three = "start:a ready start:b ready start:c ready wait:6";

    [TestCase($"registry 1 {Three} lose:a:50 wait:60 works:bc")]
    [TestCase($"seeds 1 {Three} lose:a:70 wait:60 works:bc")]
    public async Task The_others_keep_serving_and_no_answer_is_old(string script) =>
        Assert.That(await ResultAsync(script), Is.EqualTo("passed"));
}
