using System.Net;
using Gossip.Joining;

namespace Gossip.Tests.Joining;

/// <summary>How the record of a seed says that it is tried.</summary>
public sealed class SeedTests
{
    private static readonly Member s_a = At("a", 1);
    private static readonly Member s_b = At("b", 2);

    [Test]
    public void Any_node_is_joined_at_a_listed_seed()
    {
        var seed = new Seed("a", s_a.EndPoint, SeedKind.Listed);

        Assert.That(AskedByName(seed), Is.Empty);
        Assert.That(seed.MayLeadToStranger(MemberSnapshot.Of(s_b)), Is.True);
        Assert.That(seed.MayLeadToStranger(MemberSnapshot.Of(s_a)), Is.False);
    }

    [Test]
    public void A_listed_name_may_always_lead_to_a_stranger() =>
        Assert.That(new Seed("shop", address: null, SeedKind.Listed).MayLeadToStranger(MemberSnapshot.Of(s_a)), Is.True);

    [Test]
    public void The_seed_of_a_failed_join_is_not_searched_quickly()
    {
        Seed seed = Given(s_a.EndPoint);

        Assert.That(AskedByName(seed), Is.EqualTo(new[] { SeedSearch.Quick }));
        Assert.That(seed.MayLeadToStranger(MemberSnapshot.Of(s_b)), Is.False);
    }

    [Test]
    public void With_a_label_any_node_is_joined_at_the_seed_of_a_successful_join()
    {
        Seed seed = Given(s_a.EndPoint);

        seed.Identify(MemberSnapshot.Of(s_a), isAnyNodeWelcome: true, now: 5);
        seed.NoteSuccess([s_a], isAnyNodeWelcome: true);
        Assert.That((seed.Identity, seed.Seen), Is.EqualTo(((Member?)null, 5L)));
        seed.NoteGiven(now: 6);

        Assert.That(AskedByName(seed), Is.Empty);
    }

    [Test]
    public void Without_a_label_an_address_stands_for_its_member()
    {
        Seed seed = Identified();

        seed.NoteSuccess([s_b, s_a], isAnyNodeWelcome: false);

        Assert.That(seed.Identity, Is.SameAs(s_a));
        Assert.That(AskedByName(seed), Is.EqualTo(Enum.GetValues<SeedSearch>()));
        Assert.That(seed.FindMissing(MemberSnapshot.Empty), Is.EqualTo(new[] { s_a }));
    }

    [Test]
    public void An_address_that_no_member_advertises_is_not_identified()
    {
        Seed seed = Given(s_a.EndPoint);

        seed.Identify(MemberSnapshot.Of(s_b), isAnyNodeWelcome: false, now: 5);

        Assert.That((seed.Kind, seed.Seen), Is.EqualTo((SeedKind.Given, 1L)));
    }

    [TestCase("a", 1, ExpectedResult = false)]
    [TestCase("a", 9, ExpectedResult = false)]
    [TestCase("heir", 1, ExpectedResult = false)]
    [TestCase("b", 2, ExpectedResult = true)]
    public bool A_member_is_missing_unless_its_name_or_its_address_is_live(string name, int host) =>
        Identified().MayLeadToStranger(MemberSnapshot.Of(At(name, host)));

    [TestCase("a", 9, ExpectedResult = 7)]
    [TestCase("heir", 1, ExpectedResult = 5)]
    public long An_identified_address_is_seen_only_while_its_member_lives(string name, int host)
    {
        Seed seed = Identified();

        seed.Identify(MemberSnapshot.Of(At(name, host)), isAnyNodeWelcome: false, now: 7);

        Assert.That(seed.Identity, Is.SameAs(s_a));
        return seed.Seen;
    }

    [Test]
    public void A_further_join_makes_an_address_stand_for_the_node_that_is_there_now()
    {
        Seed seed = Identified();
        Member heir = At("heir", 1);

        seed.NoteGiven(now: 8);
        Assert.That(AskedByName(seed), Is.EqualTo(new[] { SeedSearch.Quick }));
        Assert.That(seed.FindMissing(MemberSnapshot.Empty), Is.EqualTo(new[] { s_a }));
        seed.Identify(MemberSnapshot.Of(heir), isAnyNodeWelcome: false, now: 9);

        Assert.That(seed.Identity, Is.SameAs(heir));
    }

    [Test]
    public void Without_a_label_the_quick_search_asks_for_the_members_behind_a_name()
    {
        Seed seed = Given(address: null);
        Member heir = At("heir", 1);

        seed.NoteSuccess([s_a, s_b], isAnyNodeWelcome: false);
        seed.NoteSuccess([heir], isAnyNodeWelcome: false);
        seed.Identify(MemberSnapshot.Of(s_b), isAnyNodeWelcome: false, now: 5);

        Assert.That(AskedByName(seed), Is.EqualTo(new[] { SeedSearch.Quick }));
        Assert.That(seed.FindMissing(MemberSnapshot.Empty), Is.EqualTo(new[] { heir, s_b }));
    }

    [Test]
    public void A_name_remembers_at_most_64_members()
    {
        Seed seed = Given(address: null);

        seed.NoteSuccess(Enumerable.Range(1, 100).Select(host => At($"m{host}", host)), isAnyNodeWelcome: false);

        Assert.That(seed.FindMissing(MemberSnapshot.Empty).Count(), Is.EqualTo(64));
    }

    private static Seed Given(IPEndPoint? address)
    {
        var seed = new Seed("seed", address, SeedKind.Given);
        seed.NoteGiven(now: 1);
        return seed;
    }

    private static Seed Identified()
    {
        Seed seed = Given(s_a.EndPoint);
        seed.Identify(MemberSnapshot.Of(s_a), isAnyNodeWelcome: false, now: 5);
        return seed;
    }

    private static SeedSearch[] AskedByName(Seed seed) => [.. Enum.GetValues<SeedSearch>().Where(seed.IsAskedByName)];

    private static Member At(string name, int host) => new(name, IPEndPoint.Parse($"10.0.0.{host}:7946"));
}
