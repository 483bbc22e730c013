namespace Gossip.Messaging.Tests.Topics;

/// <summary>Random clusters with partitions, broken links, pauses, stops, crashes, restarts and short jobs, while members publish, subscribe and unsubscribe.</summary>
public sealed class TopicExplorerTests
{
    private const string FirstSeed = "GOSSIP_SEED";

    [Test]
    [Category("Medium")]
    public void No_message_is_repeated_reordered_or_missed_silently()
    {
        int first = Seeds.Current;
        for (int i = 0; i < 40; i++)
        {
            Explore(first + i);
        }
    }

    [Test]
    [Category("Long")]
    [Category("Release")]
    public void No_message_is_repeated_reordered_or_missed_silently_in_many_runs() => ExploreMany(first: 1000);

    [Test]
    [Explorer]
    public void No_message_is_repeated_reordered_or_missed_silently_with_fresh_seeds() => Seeds.Explore(Explore);

    private static void ExploreMany(int first)
    {
        TestContext.Out.WriteLine($"{FirstSeed}={first}");
        for (int i = 0; i < 500; i++)
        {
            Explore(first + i);
        }
    }

    private static void Explore(int seed)
    {
        try
        {
            using var run = new TopicRun(seed);
            run.Live();
            run.Check();
            run.CheckMemory();
        }
        catch (Exception exception)
        {
            throw new AssertionException($"Seed {seed} ({FirstSeed}={seed} repeats it): {exception.Message}", exception);
        }
    }
}
