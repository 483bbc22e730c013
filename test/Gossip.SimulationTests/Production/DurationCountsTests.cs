using Gossip.Laboratory.Production;

namespace Gossip.SimulationTests.Production;

public sealed class DurationCountsTests
{
    [Test]
    public void Percentiles_are_at_most_a_tenth_too_long()
    {
        var counts = new DurationCounts(mostStories: 1);
        for (int i = 1; i <= 1_000; i++)
        {
            counts.Add(TimeSpan.FromSeconds(i), $"{i}", () => "");
        }

        Assert.That(counts.Percentile(50).TotalSeconds, Is.InRange(500, 550));
        Assert.That(counts.Percentile(99).TotalSeconds, Is.InRange(990, 1_000));
        Assert.That(counts.Percentile(100), Is.EqualTo(TimeSpan.FromSeconds(1_000)));
    }

    [Test]
    public void The_longest_duration_of_each_subject_is_reported()
    {
        var counts = new DurationCounts(mostStories: 2);
        foreach ((string subject, int seconds) in new[] { ("a", 5), ("b", 9), ("a", 7), ("c", 1), ("d", 6) })
        {
            counts.Add(TimeSpan.FromSeconds(seconds), subject, () => $"{subject} {seconds}");
        }

        Assert.That(counts.Stories, Is.EqualTo(new[] { "b 9", "a 7" }));
    }
}
