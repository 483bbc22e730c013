using Gossip.Caching.Distributed.Store;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>When copies answer, are sealed, and are silenced. Times are seconds.</summary>
internal sealed class InvalidationRuleTests
{
    private static readonly InvalidationEpoch First = new(Guid.NewGuid(), Guid.NewGuid());
    private static readonly InvalidationEpoch Second = First with { Id = Guid.NewGuid() };

    [Test]
    public void Copies_answer_for_a_lease_from_the_beginning_of_the_read()
    {
        InvalidationRule rule = new InvalidationRule().Saw(First, At(10), At(10.8));

        Assert.That((rule.Answers(At(10.9)), rule.Answers(At(11))), Is.EqualTo(((Guid?)First.Id, (Guid?)null)));
    }

    [TestCase(13.4, false)]
    [TestCase(13.5, true)]
    public void Copies_are_sealed_when_the_epoch_was_read_again_after_the_quiet_time(double began, bool seals) =>
        Assert.That(new InvalidationRule().Saw(First, At(10), At(10.5)).Saw(First, At(began), At(14)).Seals, Is.EqualTo(seals ? First.Id : null));

    [Test]
    public void Only_a_new_epoch_ends_a_spoiled_one()
    {
        InvalidationRule rule = (new InvalidationRule().Saw(First, At(0), At(0)) with { IsSpoiled = true }).Saw(First, At(10), At(10));
        Assert.That((rule.Answers(At(10)), rule.Seals), Is.EqualTo(((Guid?)null, (Guid?)null)));

        rule = rule.Saw(Second, At(11), At(11));

        Assert.That((rule.Answers(At(11)), rule.OwnFrom), Is.EqualTo(((Guid?)Second.Id, At(12))));
    }

    [TestCase(12.9, 11.5)]
    [TestCase(13, 14)]
    public void A_lone_writer_waits_again_only_if_its_last_epoch_may_have_become_quiet(double ended, double aloneFrom) =>
        Assert.That(new InvalidationRule().Wrote(First, At(10), At(10.5)).Wrote(Second, At(12), At(ended)).AloneFrom, Is.EqualTo(At(aloneFrom)));

    [TestCase(12, 11)]
    [TestCase(20, 21)]
    public void A_writer_waits_if_it_may_have_missed_a_quiet_epoch(double seen, double ownFrom) =>
        Assert.That(new InvalidationRule().Saw(First, At(10), At(10)).Saw(Second, At(seen), At(seen)).OwnFrom, Is.EqualTo(At(ownFrom)));

    [TestCase(10.9, true)]
    [TestCase(11, false)]
    public void The_word_of_all_instances_extends_only_an_unbroken_lease(double asked, bool answers) =>
        Assert.That(new InvalidationRule().Saw(First, At(10), At(10)).Agreed(First.Id, At(asked)).Answers(At(11.5)), Is.EqualTo(answers ? First.Id : null));

    [Test]
    public void An_epoch_of_format_1_is_read_and_written_as_it_was()
    {
        byte[] stored = File.ReadAllBytes(Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Fixtures/notice-1/gossip-notice-1"));
        var epoch = new InvalidationEpoch(Guid.Parse("00010203-0405-0607-0809-0a0b0c0d0e0f"), Guid.Parse("10111213-1415-1617-1819-1a1b1c1d1e1f"));

        Assert.That(InvalidationEpoch.Read(stored), Is.EqualTo(epoch));
        Assert.That(epoch.ToBytes(), Is.EqualTo(stored));
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);
}
