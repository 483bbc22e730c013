namespace Gossip.Caching.Distributed.Migration;

/// <summary>When this instance has seen the entries in which place. Only for the loop of the <see cref="Migrator"/>.</summary>
internal sealed class PlaceHistory(TimeProvider time)
{
    private long? _lastInStore;
    private long? _firstInMemory;

    /// <summary>The time since the entries were last in the store, or were copied from there; <see langword="null"/> if never.</summary>
    public TimeSpan? SinceStore => _lastInStore is { } last ? time.GetElapsedTime(last) : null;

    /// <summary>For how long this instance has seen the entries in memory.</summary>
    public TimeSpan InMemory => _firstInMemory is { } first ? time.GetElapsedTime(first) : TimeSpan.Zero;

    public void NoteInStore() => _lastInStore = time.GetTimestamp();

    /// <param name="areInMemory">Whether the entries are in memory now.</param>
    public void Note(bool areInMemory) => _firstInMemory = areInMemory ? _firstInMemory ?? time.GetTimestamp() : null;
}
