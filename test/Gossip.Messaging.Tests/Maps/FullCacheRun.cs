using System.Diagnostics.Metrics;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>
/// One random run of <see cref="FullCacheExplorerTests"/>. It draws small and unequal limits and all kinds of expiry, so that entries are
/// evicted, expire, and have their removals forgotten within a few steps. A majority always serves, so no exception applies.
/// </summary>
internal sealed class FullCacheRun : IDisposable
{
    private static readonly MapExpiry[] Lasting =
        [new() { Sliding = TimeSpan.FromHours(1) }, new() { After = TimeSpan.FromHours(1) }, default];

    private static readonly MapExpiry[] Brief = [new() { Sliding = TimeSpan.FromSeconds(1) }, new() { After = TimeSpan.FromSeconds(1) }];

    /// <summary>
    /// Keys that all fall into one hash bucket. They are enough that members compare that bucket by the hashes of its slices.
    /// </summary>
    private static readonly string[] Crowd = [.. LargeBucketTests.Keys("user").Take(48)];

    private readonly KeyValuePair<string, object?> _tag = new("run", Guid.NewGuid());
    private readonly Random _random;
    private readonly VirtualCluster _cluster;
    private readonly VirtualRegistry _registry;
    private readonly List<Instance> _present = [];
    private readonly List<Instance> _away = [];
    private readonly List<string> _story = [];
    private readonly HashSet<string?> _unconfirmed = [];
    private readonly User[] _users;
    private readonly int[] _limits;
    private readonly Records _records;

    /// <summary>
    /// For each tag that the run has removed: the key of the value that had the tag, and the key of the record that invalidates it.
    /// </summary>
    private readonly List<(string Value, string Record)> _invalidated = [];
    private int _writes;
    private bool _wasFull;

    public FullCacheRun(int seed, Records records)
    {
        _records = records;
        _random = new Random(seed);
        _cluster = new VirtualCluster(seed);
        _registry = new VirtualRegistry(_cluster);
        IEnumerable<string> keys = _random.Next(2) == 0 ? Crowd : Enumerable.Range(0, 24).Select(i => $"user{i}");
        _users = [.. keys.Select(key => new User(key))];
        _limits = _random.Next(2) == 0 ? [1 << 20] : [1 << 20, 5 << 18, 7 << 18];
        var latency = TimeSpan.FromSeconds(0.0002 * Math.Pow(50, _random.NextDouble()));
        _cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(latency) };
        Tell($"seed {seed}, latency {latency.TotalSeconds}, records: {records}");
    }

    /// <summary>
    /// Whether a run removes tags, and if so, whether all or only some instances can recognize the entries that a tag's invalidation
    /// record applies to.
    /// </summary>
    public enum Records
    {
        None,
        ScopedOnAll,
        ScopedOnSome,
    }

    /// <summary>
    /// The expiries from which a login's is drawn. If some instances have no invalidation scope, only the sliding one is used, because
    /// such an instance evicts other logins to get rid of old invalidation records.
    /// </summary>
    private MapExpiry[] LoginExpiries => _records == Records.ScopedOnSome ? Lasting[..1] : Lasting;

    public void Live()
    {
        try
        {
            TakeRounds();
        }
        catch (Exception exception) when (exception is MapBehindException or SimulationFaultedException)
        {
            Require(false, $"{exception}");
        }
    }

    public void Dispose()
    {
        _cluster.Dispose();

        // The meter of a messenger that has not stopped would keep the whole run in memory.
        List<Meter> meters = [];
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => Collect(instrument.Meter) };
        listener.Start();
        meters.ForEach(meter => meter.Dispose());

        void Collect(Meter meter)
        {
            if (meter.Tags?.Contains(_tag) == true)
            {
                meters.Add(meter);
            }
        }
    }

    private void TakeRounds()
    {
        for (int count = Pick([3, 3, 3, 5]); count > 0; count--)
        {
            Add();
        }

        for (int round = _random.Next(1, 3); round > 0; round--)
        {
            TakeSteps(_random.Next(3));
            Advance(1);
            Visit();
            Advance(Pick([0, 0, 0.2, 2.5]));
            Action end = BeginFault();
            Advance(1.5);
            Visit();
            TakeSteps(_random.Next(1, 4));
            Tell("the fault ends");
            end();
            Return();

            // Those that return still count the instances that were replaced meanwhile, and could lack a majority in the next fault.
            Advance(round > 1 && _cluster.Nodes.Count > _present.Count ? 20 : 0);
        }

        Advance(2);
        _present.ForEach(Check);
    }

    private void TakeSteps(int count)
    {
        for (int i = 0; i < count; i++)
        {
            if (_records != Records.None)
            {
                RemoveTags();
            }

            Pick<Action>([Visit, Purge, Purge, Flood, Deploy, () => Advance(Pick([0.1, 2, 2, 16]))])();
            _present.ForEach(Check);
        }
    }

    private void Visit() => Tell($"users come: {string.Join(", ", _cluster.Run(() => Task.WhenAll(_users.Select(VisitAsync))))}");

    private async Task<string> VisitAsync(User user)
    {
        Instance instance = Pick(_present);
        int choice = _random.Next(8);
        if (choice < 2)
        {
            await instance.Map.RemoveAsync(user.Key);
            user.Possible = [null];
        }
        else if (choice < 6)
        {
            string value = $"{++_writes}";
            await instance.Map.SetExpiringAsync(user.Key, value, Pick(choice == 2 ? Brief : LoginExpiries));

            // A write that has failed may still take effect, and an entry that has expired need not keep it out. A logout must.
            user.Possible = choice == 2 ? [value, null, .. user.Possible.Where(_unconfirmed.Contains)] : [value];
        }

        bool reads = _random.Next(2) == 0;
        user.IsInUse = reads && (await Pick(_present).Map.ReadAsync(user.Key)).IsFound;
        return $"{user.Key}={user.Possible[0]}{(reads ? " read" : "")} at {instance.Node.Name}";
    }

    /// <summary>Removes so many keys that every instance drops older tombstones. In half of the cases, a user visits meanwhile.</summary>
    private void Purge()
    {
        Instance instance = Pick(_present);
        Tell($"{instance.Node.Name} removes many keys");
        Task purge = _cluster.Simulator.Start(async () =>
        {
            foreach (int[] batch in Enumerable.Range(0, _limits.Max() / 2500).Chunk(Pick([100, 1000])))
            {
                await Task.WhenAll(batch.Select(async _ => await instance.Map.RemoveAsync($"token{++_writes}")));
            }
        });
        if (_random.Next(2) == 0)
        {
            Visit();
        }

        _cluster.Run(() => purge);
    }

    /// <summary>
    /// Writes more entries than fit into the cache, to force evictions. Their long keys also use up the memory for the tombstones of
    /// evicted entries.
    /// </summary>
    private void Flood()
    {
        Advance(0.2);
        Instance instance = Pick(_present);
        MapExpiry expiry = Pick(Lasting);
        Tell($"{instance.Node.Name} floods the cache: {expiry}");
        _wasFull = true;
        string value = new('x', 12_000);
        for (int i = 0; i < _limits.Max() / 60_000; i++)
        {
            _cluster.Run(() => Task.WhenAll(
                Enumerable.Range(0, 10).Select(async _ => await instance.Map.SetExpiringAsync($"{++_writes,500}", value, expiry))));
        }
    }

    /// <summary>Writes values and the records that invalidate them, while instances read earlier ones.</summary>
    private void RemoveTags()
    {
        Advance(0.2);
        int batches = Pick([1, 5, _limits.Max() / 50_000]);
        Tell($"{batches * 4} tags are removed");
        _wasFull = true;
        for (int i = 0; i < batches; i++)
        {
            _cluster.Run(() => Task.WhenAll(Enumerable.Range(0, 4).Select(_ => RemoveTagAsync(++_writes))));
            _present.ForEach(Check);
            Advance(Pick([0, 0.02, 0.2]));
        }
    }

    private async Task RemoveTagAsync(int number)
    {
        await Pick(_present).Map.SetExpiringAsync($"value{number}", "old", Lasting[1]);
        await Pick(_present).Map.SetExpiringAsync($"tag{number}", new string('x', 15_000), Lasting[1]);
        _invalidated.Add(($"value{number}", $"tag{number}"));
        await Pick(_present).Map.ReadAsync(Pick(_invalidated).Value);
    }

    private void Deploy()
    {
        foreach (Instance old in _present.Take(Pick([1, _present.Count])).ToArray())
        {
            Add();
            Advance(0.3);
            _present.Remove(old);
            bool isKilled = _random.Next(3) == 0;
            Tell($"{old.Node.Name} {(isKilled ? "is killed" : "stops")}");
            if (isKilled)
            {
                old.Node.Crash(CrashKind.ProcessLost);
            }
            else
            {
                _cluster.Run(async () => await old.Messenger.DisposeAsync());
                old.Node.Leave();
            }

            old.Entry.Stopped = _cluster.Elapsed;

            // It is named for one more lease. A newcomer would count it as missing, and lack a majority beside those that are away.
            Advance(_away.Count > 0 ? 1 : 0);
        }
    }

    /// <summary>Pauses a minority of the instances, or cuts it off by a network partition, sometimes in the middle of a write.</summary>
    /// <returns>What ends the fault.</returns>
    private Action BeginFault()
    {
        _away.AddRange(_present.OrderBy(_ => _random.Next()).Take(_present.Count / 2));
        _present.RemoveAll(_away.Contains);
        bool pauses = _random.Next(3) == 0;
        Tell($"{string.Join(", ", _away.Select(instance => instance.Node.Name))} {(pauses ? "paused" : "cut off")}");
        if (pauses)
        {
            _away.ForEach(instance => instance.Node.Pause());
            return () => _away.ForEach(instance => instance.Node.Resume());
        }

        Partition cut = _cluster.Network.Divide(_away.Select(instance => instance.Node.Transport));
        foreach (User user in _users.Take(_random.Next(4)))
        {
            string value = $"unconfirmed {++_writes}";
            _unconfirmed.Add(value);
            user.Possible.AddRange([value, null]);
            _ = _cluster.Simulator.Start(() => WriteCutOffAsync(_away[0], user, value));
        }

        return cut.Dispose;
    }

    private async Task WriteCutOffAsync(Instance instance, User user, string value)
    {
        try
        {
            await instance.Map.SetExpiringAsync(user.Key, value, Pick(LoginExpiries));
        }
        catch (MapBehindException)
        {
            Tell($"{user.Key}={value} has failed");
        }
    }

    /// <summary>
    /// Waits until the instances that were paused or cut off serve again, and checks the cache meanwhile. First they refresh some
    /// sessions, as the session middleware does even on an instance that does not serve.
    /// </summary>
    private void Return()
    {
        _away.ForEach(instance => Array.ForEach(_users[.._random.Next(_users.Length)], user => instance.Map.Touch(user.Key)));
        _present.AddRange(_away);
        _away.Clear();
        Require(_cluster.RunUntil(AllServe, TimeSpan.FromMinutes(2)), "an instance does not serve again");
        Advance(3);
        _unconfirmed.Clear();

        bool AllServe()
        {
            _present.ForEach(Check);
            return _present.TrueForAll(instance => !instance.Map.IsBehind && instance.Messenger.LinkCount == _present.Count - 1);
        }
    }

    private void Check(Instance instance)
    {
        foreach ((string value, string record) in instance.Map.IsBehind ? [] : _invalidated)
        {
            if (instance.Map.ContainsKey(value) && !instance.Map.ContainsKey(record))
            {
                Require(false, $"{instance.Node.Name} has {value} without its record");
            }
        }

        foreach (User user in instance.Map.IsBehind ? [] : _users)
        {
            string? value = instance.Map.GetValueOrDefault(user.Key);
            if (!user.Possible.Contains(value))
            {
                bool mayBeEvicted = value is null && !user.IsInUse && _wasFull;
                Require(mayBeEvicted, $"{instance.Node.Name} has '{value}' for {user.Key}, and not '{user.Possible[0]}'");
            }
        }
    }

    private void Add()
    {
        VirtualRegistry.Entry entry = _registry.Add();
        VirtualNode node = _cluster.AddNode(configure: options => options with { SeedProvider = entry, MetricTags = [_tag] });
        entry.Node = node;
        node.JumpClock(TimeSpan.FromSeconds(Pick([0, 0, 0, -3600, 25])));
        Messenger messenger = _cluster.Run(() => Task.FromResult(Messenger.Start(node.Cluster, new MessengerOptions { Registry = entry })));
        entry.Messenger = messenger;
        bool lacksScope = _records == Records.ScopedOnSome && _random.Next(2) == 0;
        ReplicatedMapOptions cache = ValueScope.Cache(Pick(_limits), lacksScope ? null : new ValueScope());
        var instance = new Instance(node, entry, messenger, messenger.Map<string>("cache", cache));
        Tell($"{node.Name} starts with {cache.MaximumMemory} bytes");
        if (!_cluster.RunUntil(() => !instance.Map.IsBehind, TimeSpan.FromMinutes(2)))
        {
            _cluster.Run(async () => await instance.Map.ReadAsync("any")); // its exception says why
            Require(false, $"{node.Name} does not serve");
        }

        _present.Add(instance);
    }

    private void Advance(double seconds) => _cluster.Advance(TimeSpan.FromSeconds(seconds));

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Tell(string line) => _story.Add($"{_cluster.Elapsed.TotalSeconds:F3} {line}");

    private void Require(bool condition, string fault)
    {
        if (!condition)
        {
            throw new InvalidOperationException($"{_cluster.Elapsed.TotalSeconds:F3} {fault}\n{string.Join('\n', _story)}");
        }
    }

    private sealed record Instance(VirtualNode Node, VirtualRegistry.Entry Entry, Messenger Messenger, ReplicatedMap<string> Map);

    private sealed class User(string key)
    {
        public string Key => key;

        /// <summary>
        /// The values that a read of this user's key may return: the last confirmed one, and the outcomes of unconfirmed writes.
        /// </summary>
        public List<string?> Possible { get; set; } = [null];

        /// <summary>Whether this user's cache entry was read, so that a flood of unread entries must not evict it.</summary>
        public bool IsInUse { get; set; }
    }
}
