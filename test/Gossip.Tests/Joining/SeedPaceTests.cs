using Gossip.Joining;

namespace Gossip.Tests.Joining;

public sealed class SeedPaceTests
{
    [Test]
    public void A_seed_that_never_answers_is_tried_at_every_look() =>
        Assert.That(Turns(new SeedPace(), looks: 5, answers: 0), Is.EqualTo(new[] { 0, 1, 2, 3, 4 }));

    [Test]
    public void Each_exchange_without_a_new_member_doubles_the_wait() =>
        Assert.That(Turns(new SeedPace(), looks: 40, answers: 40), Is.EqualTo(new[] { 0, 2, 6, 14, 30 }));

    [Test]
    public void A_seed_that_stops_answering_is_tried_at_every_look_again() =>
        Assert.That(Turns(new SeedPace(), looks: 9, answers: 2), Is.EqualTo(new[] { 0, 2, 6, 7, 8 }));

    [Test]
    public void The_next_loss_starts_the_waits_again()
    {
        var pace = new SeedPace();
        Turns(pace, looks: 20, answers: 20);

        Assert.That(Turns(pace, looks: 7, answers: 7, reason: 2), Is.EqualTo(new[] { 0, 2, 6 }));
    }

    [Test]
    public void Exchanges_that_end_within_one_wait_count_once()
    {
        var pace = new SeedPace();
        Turns(pace, looks: 3, answers: 0);

        pace.NoteNoNewMember();
        pace.NoteNoNewMember();

        Assert.That(Turns(pace, looks: 2, answers: 0), Is.EqualTo(new[] { 1 }));
    }

    [Test]
    public void The_wait_has_a_limit()
    {
        List<int> turns = Turns(new SeedPace(), looks: 10_000, answers: 10_000);

        Assert.That(turns[^1] - turns[^2], Is.EqualTo(1024));
    }

    /// <returns>The looks that try the seed. The first tries are answered, and bring no member.</returns>
    private static List<int> Turns(SeedPace pace, int looks, int answers, long reason = 1)
    {
        List<int> turns = [];
        foreach (int look in Enumerable.Range(0, looks).Where(_ => pace.TakeTurn(reason)))
        {
            turns.Add(look);
            if (turns.Count <= answers)
            {
                pace.NoteNoNewMember();
            }
        }

        return turns;
    }
}
