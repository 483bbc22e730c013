using Gossip.UserMessages.Direct;

namespace Gossip.Tests.UserMessages.Direct;

internal sealed class ConcurrencyLimitTests
{
    [TestCase(240, true, 100_000, ConcurrencyLimit.Most)]
    [TestCase(240, true, 100, 100)]
    [TestCase(240, true, 0, ConcurrencyLimit.Least)]
    [TestCase(240, false, 100, ConcurrencyLimit.Least)]
    [TestCase(4000, true, 100, ConcurrencyLimit.Least)]
    [TestCase(4, true, 100, ConcurrencyLimit.Least)]
    [TestCase(5, true, 100, 100)]
    public void The_limit_grows_on_demand_up_to_its_share_unless_messages_are_slow_or_near(
        int milliseconds, bool isInDemand, int allowed, int slots)
    {
        ConcurrencyLimit limit = New();

        Accept(limit, 1000, _ => milliseconds, isInDemand, allowed);

        Assert.That(limit.Slots, Is.EqualTo(slots));
    }

    [Test]
    public void The_limit_stops_growing_when_the_line_is_full()
    {
        ConcurrencyLimit limit = New();

        Accept(limit, 5000, slots => Math.Max(100, slots));

        Assert.That(limit.Slots, Is.InRange(100, 125));
    }

    [Test]
    public void The_limit_grows_again_on_a_path_that_has_become_longer()
    {
        ConcurrencyLimit limit = New();
        Accept(limit, 100, _ => 10);

        Accept(limit, 1000, _ => 240);

        Assert.That(limit.Slots, Is.EqualTo(ConcurrencyLimit.Most));
    }

    [Test]
    public void The_queue_that_a_high_limit_causes_is_not_taken_for_a_longer_path()
    {
        ConcurrencyLimit limit = New();
        Accept(limit, ConcurrencyLimit.Least, _ => 250);

        Accept(limit, 2 * ConcurrencyLimit.Least, _ => 500);
        Accept(limit, 1, _ => 500);

        Assert.That(limit.Slots, Is.EqualTo(ConcurrencyLimit.Least));
    }

    [Test]
    public void A_high_limit_goes_on_shrinking_while_its_messages_are_slow()
    {
        ConcurrencyLimit limit = New();
        Accept(limit, 100, _ => 250);

        Accept(limit, 100, _ => 500);

        Assert.That(limit.Slots, Is.EqualTo(ConcurrencyLimit.Least));
    }

    [TestCase(2 * ConcurrencyLimit.Least, 0)]
    [TestCase((2 * ConcurrencyLimit.Least) + 1, 1)]
    public void Only_more_slow_messages_in_a_row_than_twice_the_minimum_show_a_longer_path(int slow, int growth)
    {
        ConcurrencyLimit limit = New();
        Accept(limit, 100, _ => 10, isInDemand: false);
        Accept(limit, slow, _ => 240);

        Accept(limit, 1, _ => 240);

        Assert.That(limit.Slots, Is.EqualTo(ConcurrencyLimit.Least + growth));
    }

    [TestCase(ConnectionUse.Only, 240, 1)]
    [TestCase(ConnectionUse.First, 240, 0)]
    [TestCase(ConnectionUse.First, 3000, 0)]
    [TestCase(ConnectionUse.First, 3001, -1)]
    [TestCase(ConnectionUse.Later, 96, 1)]
    [TestCase(ConnectionUse.Later, 97, 0)]
    [TestCase(ConnectionUse.Later, 120, 0)]
    [TestCase(ConnectionUse.Later, 121, -1)]
    public void A_message_is_compared_only_with_others_of_its_place_on_a_connection(ConnectionUse use, int milliseconds, int change)
    {
        ConcurrencyLimit limit = New();
        limit.Accepted(
            20_000, new TransferSample(TimeSpan.FromMilliseconds(80), ConnectionUse.Later, ConcurrencyLimit.Most), isInDemand: true);

        limit.Accepted(20_000, new TransferSample(TimeSpan.FromMilliseconds(milliseconds), use, ConcurrencyLimit.Most), isInDemand: true);

        Assert.That(limit.Slots, Is.EqualTo(ConcurrencyLimit.Least + 1 + change));
    }

    [Test]
    public void A_failure_resets_the_limit_to_its_minimum()
    {
        ConcurrencyLimit limit = New();
        Accept(limit, 100, _ => 240);

        limit.Failed();

        Assert.That(limit.Slots, Is.EqualTo(ConcurrencyLimit.Least));
    }

    private static ConcurrencyLimit New() => new(longest: TimeSpan.FromSeconds(3));

    private static void Accept(
        ConcurrencyLimit limit, int count, Func<int, int> milliseconds, bool isInDemand = true, int allowed = ConcurrencyLimit.Most)
    {
        for (int message = 0; message < count; message++)
        {
            TimeSpan took = TimeSpan.FromMilliseconds(milliseconds(limit.Slots));
            limit.Accepted(20_000, new TransferSample(took, ConnectionUse.Only, allowed), isInDemand);
        }
    }
}
