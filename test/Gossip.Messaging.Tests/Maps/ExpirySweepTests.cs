using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>Tests when a map's periodic sweep removes expired entries, and how much work and memory that takes.</summary>
public sealed class ExpirySweepTests
{
    private const int MostEnded = MapLifetimes.SweepLimit;

    /// <summary>The capacity, in entries, to which an emptied expiry queue shrinks: one page for each of its two heaps.</summary>
    private const int SmallestCapacity = 512;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public enum Change
    {
        Rewritten,
        Renewed,
        Extended,
        Removed,
    }

    [Test]
    public void Each_entry_ends_at_the_first_tick_after_its_deadline([Seed] int seed)
    {
        var random = new Random(seed);
        var map = new LoneMap();
        MapSubscription watcher = map.Watch();
        Dictionary<string, Lifetime> model = [];
        int ended = 0;
        for (int step = 0; step < 1500; step++)
        {
            Repeat(random.Next(20), Write);
            Repeat(random.Next(20), Read);
            LoneMap.TakeEnded(watcher);
            map.Lifetimes.SendRenewals();

            // Readers take no lock, so they also come between the two steps of a tick.
            Repeat(random.Next(20), Read);
            map.Advance(TimeSpan.FromMilliseconds(random.Next(200)));
            bool isBehind = step % 100 >= 80;
            map.Lifetimes.Sweep(hasAllRenewals: !isBehind);
            map.Pump();

            string[] due = [.. model.Keys.Where(key => model[key].Deadline <= map.Age && !(isBehind && model[key].Sliding > 0))];
            Array.ForEach(due, key => model.Remove(key));
            ended += due.Length;
            Assert.That(LoneMap.TakeEnded(watcher), Is.EquivalentTo(due));
            Assert.That(map.Contents.VisibleCount, Is.EqualTo(model.Count));
            Assert.That(map.Contents.Shared.Expiries.Count, Is.EqualTo(model.Values.Count(life => life != Lifetime.Endless)));
            Assert.That(map.Lifetimes.HasBacklog, Is.False);
        }

        Assert.That(ended, Is.GreaterThan(1000));

        void Write(string key)
        {
            TimeSpan first = TimeSpan.FromMilliseconds(random.Next(1, 5000));
            TimeSpan limit = first * 2;
            switch (random.Next(8))
            {
                case 0:
                    map.Remove(key);
                    model.Remove(key);
                    break;
                case 1:
                    map.Set(key);
                    model[key] = Lifetime.Endless;
                    break;
                case < 5:
                    map.Set(key, new MapExpiry { After = first });
                    model[key] = new Lifetime(map.Age + first.Ticks, map.Age + first.Ticks, Sliding: 0, Renewal.None);
                    break;
                default:
                    map.Set(key, new MapExpiry { Sliding = first, After = limit });
                    model[key] = new Lifetime(map.Age + first.Ticks, map.Age + limit.Ticks, first.Ticks, Renewal.None);
                    break;
            }
        }

        void Read(string key)
        {
            if (model.TryGetValue(key, out Lifetime life) && life.Sliding > 0 && life.Deadline > map.Age)
            {
                map.Touch(key);
                model[key] = life with { Deadline = Math.Min(map.Age + life.Sliding, life.Limit) };
            }
        }

        void Repeat(int times, Action<string> action)
        {
            for (int i = 0; i < times; i++)
            {
                action($"{random.Next(400)}");
            }
        }
    }

    [Test]
    public void A_tick_ends_a_limited_number_of_entries_and_the_earliest_first()
    {
        var map = new LoneMap();
        string[] keys = Keys((2 * MostEnded) + 1);
        for (int i = keys.Length - 1; i >= 0; i--)
        {
            TimeSpan life = Second + TimeSpan.FromTicks(i);
            map.Set(keys[i], i % 2 == 0 ? new MapExpiry { After = life } : new MapExpiry { Sliding = life });
        }

        MapSubscription watcher = map.Watch();
        map.Advance(2 * Second);

        foreach (string[] expected in keys.Chunk(MostEnded))
        {
            map.Tick();
            Assert.That(LoneMap.TakeEnded(watcher), Is.EqualTo(expected));
            Assert.That(map.Lifetimes.HasBacklog, Is.EqualTo(map.Contents.Count > 0));
        }
    }

    [Test]
    public void Former_deadlines_of_many_keys_do_not_delay_the_end_of_another([Values] Change change)
    {
        var map = new LoneMap();
        var expiry = new MapExpiry { Sliding = 10 * Second };
        string[] keys = Keys(MostEnded + 1);
        Array.ForEach(keys, key => map.Set(key, expiry));
        map.Advance(Second);
        map.Set("unused", expiry);
        map.Advance(Second);
        Array.ForEach(keys, change switch
        {
            Change.Rewritten => key => map.Set(key, expiry),
            Change.Renewed => map.Touch,
            Change.Extended => key => map.Contents.Extend((ExpiringEntry)map.Contents.Find(key)!, map.Age + (10 * Second).Ticks),
            _ => map.Remove,
        });
        MapSubscription watcher = map.Watch();

        map.Advance(9 * Second);
        map.Tick();

        Assert.That(LoneMap.TakeEnded(watcher), Is.EqualTo(["unused"]));
        Assert.That(map.Lifetimes.HasBacklog, Is.False);
    }

    [Test]
    public void Sliding_entries_that_wait_in_a_copy_that_is_behind_delay_nothing()
    {
        var map = new LoneMap();
        string[] keys = Keys(MostEnded + 1);
        Array.ForEach(keys, key => map.Set(key, new MapExpiry { Sliding = Second }));
        map.Set("fixed", new MapExpiry { After = 2 * Second });
        MapSubscription watcher = map.Watch();
        map.Advance(2 * Second);

        map.Tick(isBehind: true);
        Assert.That(LoneMap.TakeEnded(watcher), Is.EqualTo(["fixed"]));
        Assert.That(map.Lifetimes.HasBacklog, Is.False, "it needs comparisons to catch up");

        map.Tick();
        map.Tick();
        Assert.That(map.Contents.Count, Is.Zero);
    }

    [Test]
    [Category("Medium")]
    public void A_key_that_is_written_a_million_times_waits_for_one_deadline()
    {
        var map = new LoneMap();
        for (int i = 0; i < 1_000_000; i++)
        {
            TimeSpan life = (1 + (i % 7)) * Second;
            map.Set("key", i % 3 == 0 ? new MapExpiry { After = life } : new MapExpiry { Sliding = life });
            if (i % 10 == 0)
            {
                map.Remove("key");
            }
        }

        Assert.That(map.Contents.Shared.Expiries.Count, Is.EqualTo(1));
        Assert.That(map.Contents.Shared.Expiries.Capacity, Is.LessThanOrEqualTo(SmallestCapacity));
        Assert.That(map.Contents.Shared.RemovalCount, Is.Zero);
    }

    [Test]
    public void The_memory_for_deadlines_goes_with_the_entries([Values("expire", "remove", "evict", "clear", "rewrite")] string end)
    {
        var map = new LoneMap(new ReplicatedMapOptions { MaximumMemory = 64 << 20 });
        string[] keys = Keys(4000);
        foreach ((int i, string key) in keys.Index())
        {
            map.Set(key, i % 2 == 0 ? new MapExpiry { After = Second } : new MapExpiry { Sliding = Second });
        }

        Assert.That(map.Contents.Shared.Expiries.Capacity, Is.InRange(keys.Length, keys.Length + SmallestCapacity));
        switch (end)
        {
            case "expire":
                map.Advance(Second);
                map.Tick();
                break;
            case "remove":
                Array.ForEach(keys, map.Remove);
                break;
            case "evict":
                map.Lifetimes.EvictTo(0);
                break;
            case "clear":
                map.Contents.ClearShared();
                break;
            default:
                Array.ForEach(keys, key => map.Set(key));
                break;
        }

        Assert.That(map.Contents.Shared.Expiries.Count, Is.Zero);
        Assert.That(map.Contents.Shared.Expiries.Capacity, Is.LessThanOrEqualTo(SmallestCapacity));
    }

    [Test]
    public void Entries_with_one_deadline_end_in_an_order_that_no_hash_decides()
    {
        Assert.That(EndAll(self: 0x9E3779B97F4A7C15, prefix: "other"), Is.EqualTo(EndAll(self: 1, prefix: "key")));

        static string[] EndAll(ulong self, string prefix)
        {
            var map = new LoneMap(self: self);
            Array.ForEach(Keys(3000), key => map.Set(prefix + key, new MapExpiry { After = Second }));
            MapSubscription watcher = map.Watch();
            map.Advance(Second);
            map.Tick();
            Assert.That(map.Contents.Count, Is.Zero);
            return [.. LoneMap.TakeEnded(watcher).Select(key => key[prefix.Length..])];
        }
    }

    private static string[] Keys(int count) => [.. Enumerable.Range(0, count).Select(i => $"{i}")];
}
