using static Gossip.Messaging.Tests.Maps.FullCacheRun;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>Users log in and out of a small cache, while it is flooded and its instances are cut off, paused and replaced.</summary>
[Category("Medium")]
public sealed class FullCacheExplorerTests
{
    [Test]
    public void No_logout_is_undone_and_no_login_is_lost([Range(1, 10)] int seed) => Explore(seed);

    [Test]
    public void A_failed_write_may_take_effect_after_a_later_one_has_expired() => Explore(9412383, Records.None);

    [Test]
    public void A_minority_that_returns_waits_for_the_successors_of_the_majority() => Explore(845089, Records.None);

    [Test]
    public void The_greatest_limit_holds_while_its_instance_is_cut_off() => Explore(6482291, Records.None);

    [Test]
    public void An_instance_that_has_given_up_others_can_be_replaced_during_a_partition() => Explore(7464293, Records.None);

    [Test]
    [Category("Long")]
    [Category("Release")]
    public void No_logout_is_undone_and_no_login_is_lost_in_more_runs([Range(100, 299)] int seed) => Explore(seed);

    [Test]
    [Explorer]
    public void No_logout_is_undone_and_no_login_is_lost_with_fresh_seeds() => Seeds.Explore(Explore);

    private static void Explore(int seed) => Explore(seed, (Records)((uint)seed % 3));

    private static void Explore(int seed, Records records)
    {
        using var run = new FullCacheRun(seed, records);
        run.Live();
    }
}
