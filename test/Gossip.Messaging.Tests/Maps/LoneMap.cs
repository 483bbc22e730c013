using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>The parts of one copy of a map, without other members and without timers, so that a test makes each step itself.</summary>
internal sealed class LoneMap
{
    private readonly FakeTimeProvider _time = new();
    private readonly MapState _state;
    private readonly MapLinks _links;

    public LoneMap(ReplicatedMapOptions? options = null, ulong self = 1)
    {
        _state = new MapState("map", self, new MapClock(_time, _time), Diagnostics: null!, options ?? new ReplicatedMapOptions());
        _links = new MapLinks(_state);
        Entries = new MapEntries(_state, _links);
        Lifetimes = new MapLifetimes(_state, _links, Entries);
    }

    public MapEntries Entries { get; }

    public MapLifetimes Lifetimes { get; }

    public MapContents Contents => _state.Contents;

    public long Age => _state.Clock.Age;

    public void Advance(TimeSpan time) => _time.Advance(time);

    public void Set(string key, MapExpiry expiry = default) =>
        Entries.Set(key, [1], isOwned: false, Lifetime.Of(expiry, _state.Clock), isMarked: false);

    public void Remove(string key) => Entries.RemoveShared(key, keepsOwnWrite: false);

    public void Touch(string key) => Lifetimes.Touch((ExpiringEntry)Contents.Find(key)!, Age, isRead: false);

    /// <summary>
    /// Drops the tombstones that are due, of removed, expired and evicted entries, as the map does at the end of every operation.
    /// </summary>
    public void Pump() => _links.Pump(flushes: false);

    public void Tick(bool isBehind = false)
    {
        Lifetimes.SendRenewals();
        Lifetimes.Sweep(hasAllRenewals: !isBehind);
        Pump();
    }

    /// <summary>Returns a watcher that has read the present entries.</summary>
    public MapSubscription Watch()
    {
        var watcher = new MapSubscription(hasExpired: _ => false);
        Contents.Subscribe(watcher);
        TakeEnded(watcher);
        return watcher;
    }

    /// <summary>Reads all pending changes from a watcher, and returns the keys that were removed, in order.</summary>
    public static List<string> TakeEnded(MapSubscription watcher)
    {
        List<string> ended = [];
        while (watcher.TryTake(out string key, out MapEntry? entry))
        {
            if (entry is null)
            {
                ended.Add(key);
            }
        }

        return ended;
    }
}
