namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>One member half works for minutes. The others keep serving and working, and no member gives an old answer.</summary>
[Category("Medium")]
public sealed class BadMemberExplorerTests
{
    [Test]
    [Category("Long")]
    public void A_bad_oldest_member_harms_only_itself([Values] BadFault fault) => Explore(new BadPlan(1, fault) { Length = 45 });

    [Test]
    [Category("Long")]
    [Category("Release")]
    public void A_bad_member_harms_only_itself_in_more_runs([Range(1, 40)] int seed) => Explore(BadPlan.Draw(seed));

    [TestCase(37)]
    [Category("Long")]
    public void A_seed_that_once_failed_passes(int seed) => Explore(BadPlan.Draw(seed));

    [Test]
    [Explorer]
    public void A_bad_member_harms_only_itself_with_fresh_seeds() => Seeds.Explore(seed => Explore(BadPlan.Draw(seed)));

    private static void Explore(BadPlan plan)
    {
        using var run = new BadRun(plan);
        run.Suffer();
        run.Recover();
        Assert.That(run.Checks.Faults, Is.Empty, $"{plan}");
    }
}
