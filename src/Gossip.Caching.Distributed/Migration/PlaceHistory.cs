using Gossip.Caching.Distributed.Store;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>When this instance has seen the entries in which place. Only for the loop of the <see cref="Migrator"/>.</summary>
internal sealed class PlaceHistory(TimeProvider time)
{
    private long? _lastInStore;
    private long? _firstInMemory;
    private Sighting _sighting;

    private enum Sighting
    {
        None,
        InStore,
        Departed,
    }

    /// <summary>Whether it has seen the entries in its store, then the marker that they have left, and no return since.</summary>
    public bool HasSeenDeparture => _sighting == Sighting.Departed;

    /// <summary>The time since the entries were last in the store, or were copied from there; <see langword="null"/> if never.</summary>
    public TimeSpan? SinceStore => _lastInStore is { } last ? time.GetElapsedTime(last) : null;

    /// <summary>For how long this instance has seen the entries in memory.</summary>
    public TimeSpan InMemory => _firstInMemory is { } first ? time.GetElapsedTime(first) : TimeSpan.Zero;

    public void NoteInStore()
    {
        _lastInStore = time.GetTimestamp();
        _sighting = Sighting.InStore;
    }

    /// <param name="areInMemory">Whether the entries are in memory now.</param>
    /// <param name="marker">The phase of the marker; <see langword="null"/> if the store has not answered.</param>
    public void Note(bool areInMemory, MovePhase? marker)
    {
        _firstInMemory = areInMemory ? _firstInMemory ?? time.GetTimestamp() : null;
        _sighting = (_sighting, areInMemory, marker) switch
        {
            (Sighting.InStore, true, MovePhase.Copied or MovePhase.Left) => Sighting.Departed,
            (Sighting.Departed, false, _) or (Sighting.Departed, _, MovePhase.Returned) => Sighting.None,
            _ => _sighting,
        };
    }
}
