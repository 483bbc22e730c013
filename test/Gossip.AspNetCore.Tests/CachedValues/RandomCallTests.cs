using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>Random calls of <see cref="HybridCache"/> on two instances. Each call begins when the one before has arrived.</summary>
[Category("Medium")]
public sealed class RandomCallTests
{
    private const int Calls = 400;

    private static readonly string[] Tags = ["even", "odd"];
    private static readonly string[] Kinds =
    [
        "load", "load", "load", "load", "load", "load", "find", "find without tags", "find without tags", "set", "set here", "remove",
        "remove tag", "evict", "remove during load", "remove tag during load", "remove after load",
    ];

    [Test]
    public async Task No_answer_is_stale_and_an_unchanged_key_is_a_hit(
        [Values] bool firstHasLevel, [Values] bool secondHasLevel, [Values(1, 2)] int builds, [Seed] int seed)
    {
        await using var apps = new Applications();
        Side first = await StartAsync(apps, seed: null, firstHasLevel, build: 1);
        Side second = await StartAsync(apps, first.App, secondHasLevel, builds);
        Entry[] entries =
        [
            new Entry<int>("number", "even", version => version, value => $"{value}"),
            new Entry<string>("text", "odd", version => new string('x', version), value => value),
            new Entry<string?>("null or empty", "odd", version => version % 3 == 0 ? "" : null, value => value),
            new Entry<int[]>("mutable", "even", version => [version], value => $"{value[0]}"),
            new Entry<Tariff>("immutable", "odd", Tariff.Of, value => $"{value.Rate}"),
        ];
        var run = new Run([first, second], entries, new Random(seed));

        // An entry does not count while the time of its tag is being read.
        await first.App.Cache().RemoveByTagAsync(Tags);
        await second.App.CatchUpWithAsync(first.App);
        for (int call = 0; call < Calls; call++)
        {
            await run.CallAsync();
        }

        Assert.That(run.Hits, Is.GreaterThan(Calls / 30));
    }

    private static async Task<Side> StartAsync(Applications apps, WebApplication? seed, bool hasLevel, int build)
    {
        ConcurrentDictionary<string, int>? writes = hasLevel ? new() : null;
        WebApplication app = await apps.StartCacheAsync(seed, hasLevel, build, services =>
        {
            if (writes is not null)
            {
                services.Decorate<IDistributedCache>(cache => new CountingCache(cache, writes));
            }
        });
        return new Side(app, writes);
    }

    /// <param name="App">The instance.</param>
    /// <param name="Writes">For each key, how many writes to the second level have ended, if it has one.</param>
    private sealed record Side(WebApplication App, ConcurrentDictionary<string, int>? Writes)
    {
        /// <summary>The keys that it has read or set since their last change.</summary>
        public HashSet<string> Known { get; } = [];
    }

    private sealed class Run(Side[] sides, Entry[] entries, Random random)
    {
        private readonly List<string> _history = [];

        public int Hits { get; private set; }

        private string History => string.Join('\n', _history.TakeLast(25));

        public async Task CallAsync()
        {
            int index = random.Next(sides.Length);
            Side side = sides[index];
            Entry entry = entries[random.Next(entries.Length)];
            string call = Kinds[random.Next(Kinds.Length)];
            _history.Add($"{index}: {call} {entry.Key}");
            switch (call)
            {
                case "load" or "find" or "find without tags":
                    await ReadAsync(side, entry, loads: call == "load", hasTags: call != "find without tags");
                    return;
                case "evict":
                    side.App.Get<IMemoryCache>().Remove(entry.Key);
                    side.Known.Remove(entry.Key);
                    return;
                case "set" or "set here":
                    Change([entry]);
                    await entry.SetAsync(side.App.Cache(), call == "set" ? default : HybridCacheEntryFlags.DisableDistributedCacheWrite);
                    side.Known.Add(entry.Key);
                    break;
                case "remove during load" or "remove tag during load":
                    await RemoveAsync(side, entry, byTag: false);
                    await entry.LoadAsync(side.App.Cache(), () => RemoveAsync(side, entry, byTag: call == "remove tag during load"));
                    break;
                case "remove after load":
                    await RemoveAsync(side, entry, byTag: false);
                    await entry.LoadAsync(side.App.Cache(), async () => await Task.Yield());
                    await RemoveAsync(side, entry, byTag: false);
                    break;
                default:
                    await RemoveAsync(side, entry, byTag: call == "remove tag");
                    break;
            }

            await sides[1 - index].App.CatchUpWithAsync(side.App);
        }

        private ValueTask RemoveAsync(Side side, Entry entry, bool byTag)
        {
            Change(byTag ? entries.Where(other => other.Tag == entry.Tag) : [entry]);
            return byTag ? side.App.Cache().RemoveByTagAsync(entry.Tag) : side.App.Cache().RemoveAsync(entry.Key);
        }

        private void Change(IEnumerable<Entry> changed)
        {
            foreach (Entry entry in changed)
            {
                entry.Version++;
                Array.ForEach(sides, side => side.Known.Remove(entry.Key));
            }
        }

        private async Task ReadAsync(Side side, Entry entry, bool loads, bool hasTags)
        {
            // Only a factory tells a cached null from a miss.
            loads |= entry.Expected is null;
            int? writes = side.Writes?.GetValueOrDefault(entry.Key);
            (string? text, bool isHit) = await entry.ReadAsync(side.App.Cache(), loads, hasTags || loads);
            Assert.That(isHit || !side.Known.Contains(entry.Key), $"A key that has not changed is a miss:\n{History}");
            Hits += isHit ? 1 : 0;
            if (!isHit && !loads)
            {
                return;
            }

            Assert.That(text, Is.EqualTo(entry.Expected), History);
            side.Known.Add(entry.Key);

            // A load returns before its write has ended. Another instance's change during that is an exception of the guarantee.
            bool travels = entry is not Entry<Tariff> && text is not null;
            if (!isHit && writes is not null && travels)
            {
                await Eventually.Async(() => side.Writes!.GetValueOrDefault(entry.Key) > writes);
            }
        }
    }

    /// <summary>A key, and the version of its value in the data source.</summary>
    private abstract class Entry(string key, string tag)
    {
        public string Key => key;

        public string Tag => tag;

        public int Version { get; set; } = 1;

        /// <summary>The text of the value in the data source.</summary>
        public abstract string? Expected { get; }

        /// <summary>Reads the data source in a factory, which then does something else before it returns.</summary>
        public abstract Task LoadAsync(HybridCache cache, Func<ValueTask> meanwhile);

        public abstract ValueTask SetAsync(HybridCache cache, HybridCacheEntryFlags flags);

        public abstract Task<(string? Text, bool IsHit)> ReadAsync(HybridCache cache, bool loads, bool hasTags);
    }

    private sealed class Entry<T>(string key, string tag, Func<int, T> create, Func<T, string?> textOf) : Entry(key, tag)
    {
        public override string? Expected => textOf(create(Version));

        public override async Task LoadAsync(HybridCache cache, Func<ValueTask> meanwhile) => await cache.GetOrCreateAsync(
            Key,
            async _ =>
            {
                T value = create(Version);
                await meanwhile();
                return value;
            },
            tags: [Tag]);

        public override ValueTask SetAsync(HybridCache cache, HybridCacheEntryFlags flags) =>
            cache.SetAsync(Key, create(Version), new HybridCacheEntryOptions { Flags = flags }, [Tag]);

        public override async Task<(string? Text, bool IsHit)> ReadAsync(HybridCache cache, bool loads, bool hasTags)
        {
            bool hasLoaded = false;
            T value = await cache.GetOrCreateAsync(Key, Load, loads ? null : CacheInstances.OnlyRead, hasTags ? [Tag] : null);
            return !loads && value is null or 0 ? (null, false) : (textOf(value), !hasLoaded);

            ValueTask<T> Load(CancellationToken token)
            {
                hasLoaded = true;
                return ValueTask.FromResult(create(Version));
            }
        }
    }

    private sealed class CountingCache(IDistributedCache cache, ConcurrentDictionary<string, int> writes) : IDistributedCache
    {
        public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
        {
            // So that a later removal can overtake this write.
            await Task.Yield();
            await cache.SetAsync(key, value, options, token);
            writes.AddOrUpdate(key, 1, (_, count) => count + 1);
        }

        public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => cache.GetAsync(key, token);

        public Task RemoveAsync(string key, CancellationToken token = default) => cache.RemoveAsync(key, token);

        public Task RefreshAsync(string key, CancellationToken token = default) => cache.RefreshAsync(key, token);

        public byte[]? Get(string key) => cache.Get(key);

        public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => cache.Set(key, value, options);

        public void Remove(string key) => cache.Remove(key);

        public void Refresh(string key) => cache.Refresh(key);
    }
}
