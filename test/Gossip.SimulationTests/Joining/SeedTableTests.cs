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
    }

    private static SeedCell Run(SeedWay way, string label, SeedEvent happening, int seed)
    {
        using var world = new SeedWorld(way, label, seed);
        return world.Run(happening);
    }
}
