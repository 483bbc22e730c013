namespace Gossip.InteropTests.Differential;

/// <summary>Gossip's state rules are those of hashicorp/memberlist, except for the differences that the manual names.</summary>
[RequiresPeer("go", Package = "golang-go")]
[RequiresMemberlist]
internal sealed class DifferentialTests
{
    /// <summary>This many with Gossip's added rules, and as many without, where a verdict takes effect immediately.</summary>
    private const int Steps = 5000;

    [Test]
    public async Task Gossip_differs_from_memberlist_in_the_named_ways_and_in_no_other([Seed] int seed) =>
        Assert.That(await CompareAsync(seed), Is.EquivalentTo(Difference.Names), "the differences that have occurred");

    [Test]
    [Category("Long")]
    [Category("Release")]
    public async Task Further_seeds_show_no_unnamed_difference([Range(2, 6)] int seed) => await CompareAsync(seed);

    [Test]
    public void The_manual_lists_each_difference_once()
    {
        IEnumerable<string> listed = new DocumentationPage("docs/design/protocol.md").RowsOf("difference").Select(row => row[0]);

        Assert.That(listed, Is.EquivalentTo(Difference.Names));
    }

    /// <returns>The names of the differences that have occurred.</returns>
    private static async Task<HashSet<string>> CompareAsync(int seed)
    {
        await using MemberlistUnderTest memberlist = await MemberlistUnderTest.StartAsync();
        HashSet<string> occurred = [];
        foreach (bool hasAddedRules in (bool[])[true, false])
        {
            var comparison = new Comparison(memberlist, seed, hasAddedRules);
            await comparison.RunAsync(Steps);
            await TestContext.Out.WriteLineAsync(
                $"Seed {seed}, added rules {hasAddedRules}: {comparison.CommonChanges} of {Steps} steps changed both states alike.\n"
                + string.Join('\n', comparison.Differences.Select(count => $"{count.Value,6} {count.Key}")));
            Assert.That(comparison.CommonChanges, Is.GreaterThan(Steps / 10), "the steps that change both states alike");
            occurred.UnionWith(comparison.Differences.Keys);
        }

        return occurred;
    }
}
