namespace Gossip.SimulationTests.Joining;

/// <summary>Each way to name a seed, against each thing that can happen to it. Every cell is printed, as the mean of some runs.</summary>
[Category("Long")]
public sealed class SeedTableTests
{
    private const int Runs = 5;

    [Test]
    public void The_cluster_becomes_one_again_with_few_exchanges(
        [Values] SeedWay way, [Values("", "shop")] string label, [Values] SeedEvent happening)
    {
        SeedCell[] cells = [.. Enumerable.Range(1, Runs).Select(seed => Run(way, label, happening, seed))];
        double seconds = cells.Average(cell => cell.Time.TotalSeconds);
        double exchanges = cells.Average(cell => cell.Exchanges);
        int merged = cells.Count(cell => cell.HasMerged);
        TestContext.Out.WriteLine($"| {way} | {label} | {happening} | {seconds:0.0} s | {exchanges:0} exchanges | {merged} merged |");

        Assert.That(seconds, Is.LessThan(IsFoundQuickly(way, happening) ? 1 : 15));
        Assert.That(exchanges, Is.LessThan(AnswersInVain(way, happening) ? 75 : 30));
        Assert.That(merged, Is.EqualTo(MergesAsDocumented(way, label, happening) ? Runs : 0));
    }

    /// <summary>Otherwise it is left to healing, which comes every half minute.</summary>
    private static bool IsFoundQuickly(SeedWay way, SeedEvent happening) => happening switch
    {
        SeedEvent.Restarts => way != SeedWay.Provider && !IsService(way),
        SeedEvent.ShortPartition => way is not (SeedWay.Provider or SeedWay.RememberedPeers) && !IsService(way),
        _ => happening != SeedEvent.LongPartition,
    };

    private static bool AnswersInVain(SeedWay way, SeedEvent happening) => IsService(way) || happening == SeedEvent.LeavesAndRuns;

    /// <summary>Without a label, nothing tells a seed that has moved with its name and its address from one that has restarted.</summary>
    private static bool MergesAsDocumented(SeedWay way, string label, SeedEvent happening) =>
        happening == SeedEvent.Moves && label.Length == 0 && way is SeedWay.AddressInSeeds or SeedWay.AddressInJoin;

    private static bool IsService(SeedWay way) => way is SeedWay.ServiceInSeeds or SeedWay.ServiceInJoin;

    private static SeedCell Run(SeedWay way, string label, SeedEvent happening, int seed)
    {
        using var world = new SeedWorld(way, label, seed);
        return world.Run(happening);
    }
}
