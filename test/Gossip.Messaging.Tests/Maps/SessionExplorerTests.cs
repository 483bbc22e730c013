namespace Gossip.Messaging.Tests.Maps;

/// <summary>Visitors count up in a map with confirmed writes, while its instances are deployed, killed, paused and cut off, with wrong clocks.</summary>
public sealed class SessionExplorerTests
{
    private const string FirstSeed = "GOSSIP_SESSION_SEED";
    private const string Runs = "GOSSIP_SESSION_RUNS";

    [Test]
    public void No_visitor_reads_a_wrong_count() => Explore(first: 1, runs: 2);

    [Test]
    [Category("Long")]
    public void No_visitor_reads_a_wrong_count_in_more_runs() => Explore(first: 100, runs: 15);

    /// <summary>An instance that has left loses the last one through which it hears of newer ones.</summary>
    [Test]
    [Category("Long")]
    public void No_visitor_reads_a_wrong_count_on_a_stranded_instance([Values(1034, 1068)] int seed) => Explore(seed, runs: 1);

    [Test]
    [Category("Exhaustive")]
    public void No_visitor_reads_a_wrong_count_in_many_runs() => Explore(Number(FirstSeed) ?? Environment.TickCount & 0xffffff, Number(Runs) ?? 1000);

    private static int? Number(string variable) => int.TryParse(Environment.GetEnvironmentVariable(variable), out int number) ? number : null;

    private static void Explore(int first, int runs)
    {
        TestContext.Out.WriteLine($"{FirstSeed}={first} {Runs}={runs}");
        (long served, long refused) = (0, 0);
        List<string> failures = [];
        for (int seed = first; seed < first + runs && failures.Count < 5; seed++)
        {
            using var run = new SessionRun(seed);
            try
            {
                run.Live();
            }
            catch (Exception exception)
            {
                failures.Add($"Seed {seed} ({FirstSeed}={seed} {Runs}=1 repeats it): {exception.Message}\n{run.Story}");
            }

            (served, refused) = (served + run.Served, refused + run.Refused);
        }

        TestContext.Out.WriteLine($"{served:N0} requests served, {refused:N0} refused by an instance that was behind");
        Assert.That(failures.Count, Is.Zero, string.Join("\n\n", failures));
        Assert.That(refused, Is.LessThan(served / 100));
    }
}
