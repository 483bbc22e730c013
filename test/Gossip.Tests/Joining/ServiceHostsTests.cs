using Gossip.Joining;

namespace Gossip.Tests.Joining;

public sealed class ServiceHostsTests
{
    [Test]
    public void Up_to_32_records_are_all_chosen_in_the_order_of_their_priorities()
    {
        ServiceRecord[] backups = Records(2, priority: 9), best = Records(30, priority: 0);

        Assert.That(ServiceHosts.Choose([.. backups, .. best], new Random(1)), Is.EqualTo(best.Concat(backups)));
    }

    [Test]
    public void Of_more_records_each_is_chosen_sooner_or_later([Values] bool arePrioritiesDistinct)
    {
        ServiceRecord[] records =
            [.. Enumerable.Range(0, 40).Select(i => new ServiceRecord($"h{i}", 1, arePrioritiesDistinct ? i : 0, i < 39 ? 100 : 0))];
        var random = new Random(1);

        ServiceRecord[][] draws = [.. Enumerable.Range(0, 30).Select(_ => ServiceHosts.Choose(records, random).ToArray())];

        Assert.That(draws, Has.All.Length.EqualTo(32).And.All.Unique.And.All.Ordered.By(nameof(ServiceRecord.Priority)));
        Assert.That(draws.SelectMany(draw => draw).Distinct(), Is.EquivalentTo(records));
    }

    [TestCase(1, ExpectedResult = 1)]
    [TestCase(100, ExpectedResult = 8)]
    public int Later_priorities_keep_up_to_eight_places(int backups) =>
        ServiceHosts.Choose([.. Records(backups, priority: 9), .. Records(900, priority: 0)], new Random(1))
            .Count(record => record.Priority == 9);

    [Test]
    public void Heavy_records_are_chosen_before_light_ones()
    {
        ServiceRecord[] heavy = Records(24, priority: 0, weight: 60_000);

        IEnumerable<ServiceRecord> chosen = ServiceHosts.Choose([.. Records(100, priority: 0, weight: 0), .. heavy], new Random(1));

        Assert.That(chosen, Is.SupersetOf(heavy));
    }

    private static ServiceRecord[] Records(int count, int priority, int weight = 1) =>
        [.. Enumerable.Range(0, count).Select(i => new ServiceRecord($"h{i}", 1, priority, weight))];
}
