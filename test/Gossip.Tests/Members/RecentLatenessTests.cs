using Gossip.Members;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Members;

public sealed class RecentLatenessTests
{
    private readonly FakeTimeProvider _time = new();

    [Test]
    public void A_node_that_is_on_time_makes_every_check()
    {
        RecentLateness lateness = After(TimeSpan.FromMilliseconds(250), ProtocolRules.All);

        Assert.That(Checks(lateness), Is.EqualTo(100));
    }

    [Test]
    public void A_late_node_makes_eight_checks_and_then_one_in_four_probe_intervals()
    {
        RecentLateness lateness = After(TimeSpan.FromMilliseconds(251), ProtocolRules.All);
        Assert.That(Checks(lateness), Is.EqualTo(8));

        _time.Advance(TimeSpan.FromSeconds(9));

        Assert.That(Checks(lateness), Is.EqualTo(2));
    }

    [Test]
    public void Lateness_is_forgotten_after_thirty_probe_intervals()
    {
        RecentLateness lateness = After(TimeSpan.FromSeconds(5), ProtocolRules.All);
        _time.Advance(TimeSpan.FromSeconds(29));
        Assert.That(lateness.IsRecent, Is.True);

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.That(Checks(lateness), Is.EqualTo(100));
    }

    [Test]
    public void Without_the_rule_lateness_changes_nothing() => Assert.That(After(TimeSpan.FromSeconds(5), ProtocolRules.Memberlist).IsRecent, Is.False);

    private static int Checks(RecentLateness lateness) => Enumerable.Range(0, 100).Count(_ => lateness.TryCheck());

    private RecentLateness After(TimeSpan late, ProtocolRules rules)
    {
        var lateness = new RecentLateness(GossipOptions.Lan() with { TimeProvider = _time, Rules = rules });
        lateness.Add(late);
        return lateness;
    }
}
