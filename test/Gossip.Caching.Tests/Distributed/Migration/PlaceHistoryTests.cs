using Gossip.Caching.Distributed.Migration;
using Gossip.Caching.Distributed.Store;

namespace Gossip.Caching.Tests.Distributed.Migration;

/// <summary>When a missing marker shows that the store is out of date. A wrong yes could clear a store that is in use.</summary>
internal sealed class PlaceHistoryTests
{
    private readonly PlaceHistory _history = new(TimeProvider.System);

    [TestCase(true, MovePhase.Copied)]
    [TestCase(true, MovePhase.Left, MovePhase.Leaving)]
    [TestCase(false)]
    [TestCase(false, MovePhase.Leaving)]
    [TestCase(false, MovePhase.Left, MovePhase.Returned)]
    public void Only_a_departure_without_a_return_counts(bool counts, params MovePhase[] markers)
    {
        _history.NoteInStore();

        Array.ForEach([.. markers, MovePhase.None], marker => _history.Note(areInMemory: true, marker));

        Assert.That(_history.HasSeenDeparture, Is.EqualTo(counts));
    }

    [Test]
    public void A_store_in_which_the_entries_were_never_seen_does_not_count()
    {
        _history.Note(areInMemory: true, MovePhase.Left);

        Assert.That(_history.HasSeenDeparture, Is.False);
    }

    [Test]
    public void A_return_that_leaves_the_marker_unchanged_ends_the_departure()
    {
        _history.NoteInStore();
        _history.Note(areInMemory: true, MovePhase.Left);

        _history.Note(areInMemory: false, MovePhase.Left);

        Assert.That(_history.HasSeenDeparture, Is.False);
    }
}
