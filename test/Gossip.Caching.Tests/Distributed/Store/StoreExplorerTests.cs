using System.Collections.Concurrent;
using System.Globalization;
using Gossip.Caching.Distributed;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>
/// Visitors read and write the same keys concurrently, through cuts, deployments, outages of the store, and moves out of it and back. The cache uses the
/// thread pool, so this runs in real time: a seed repeats the faults, but not the order of the requests.
/// </summary>
[Category("Long")]
internal sealed class StoreExplorerTests
{
    private readonly StoreHosts _hosts = new();
    private readonly RegularRegister[] _keys = [new(), new(), new()];
    private readonly ConcurrentQueue<string> _wrong = new();
    private volatile IHost[] _serving = [];
    private volatile bool _isOver;
    private int _reads;

    private enum Step
    {
        Cut,
        Roll,
        Outage,
        Move,
    }

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task No_visitor_reads_an_old_value([Seed] int seed)
    {
        var random = new Random(seed);
        Step[] steps = Enum.GetValues<Step>();
        random.Shuffle(steps);
        int instances = random.Next(2, 8);
        TestContext.Out.WriteLine($"{instances} instances; {string.Join(", ", steps)}");
        while (_serving.Length < instances)
        {
            await AddAsync(CacheStoreRole.Behind);
        }

        Task visiting = Task.WhenAll(Enumerable.Range(1, 6).Select(visitor => VisitAsync(new Random(seed + visitor))));
        try
        {
            foreach (Step step in steps)
            {
                await ActAsync(step, _serving[random.Next(_serving.Length)], TimeSpan.FromSeconds(0.5 + (2 * random.NextDouble())));
                int reads = _reads;
                await Eventually.Async(() => Volatile.Read(ref _reads) > reads + 50, $"requests are served after {step}");
            }
        }
        finally
        {
            _isOver = true;
            await visiting;
        }

        Assert.That(_wrong, Is.Empty, $"seed {seed}");
    }

    private async Task ActAsync(Step step, IHost one, TimeSpan duration)
    {
        // Each fault begins while memory answers. Otherwise it would test only the store.
        await Task.WhenAll(_serving.Select((host, index) => StoreHosts.FromMemoryAsync(host, $"probe {index}", $"{step}", writer: host)));
        switch (step)
        {
            case Step.Cut:
                using (_hosts.CutOff(one))
                {
                    await Task.Delay(duration, TimeProvider.System);
                }

                break;
            case Step.Roll:
                await AddAsync(CacheStoreRole.Behind);
                await RemoveAsync(one);
                break;
            case Step.Outage:
                _hosts.IsDown = true;
                await Task.Delay(duration, TimeProvider.System);
                _hosts.IsDown = false;
                break;
            case Step.Move:
                IHost withoutStore = await AddAsync(CacheStoreRole.None);
                await Task.Delay(duration, TimeProvider.System);
                await RemoveAsync(withoutStore);
                await _hosts.LoggedAsync("entries of the distributed cache to the store");
                break;
        }
    }

    private async Task<IHost> AddAsync(CacheStoreRole role)
    {
        IHost host = await _hosts.StartAsync(role);
        _serving = [.. _serving, host];
        return host;
    }

    private Task RemoveAsync(IHost host)
    {
        _serving = [.. _serving.Except([host])];
        return host.StopAsync();
    }

    private async Task VisitAsync(Random random)
    {
        while (!_isOver)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 20)), TimeProvider.System);
            IHost host = random.GetItems(_serving, 1)[0];
            try
            {
                await RequestAsync(host, random.Next(_keys.Length), writes: random.Next(8) == 0);
            }
            catch (Exception exception) when (exception is IOException or MapBehindException || exception.InnerException is IOException || !_serving.Contains(host))
            {
                continue; // no answer is not a wrong answer
            }
        }
    }

    private async Task RequestAsync(IHost host, int key, bool writes)
    {
        if (writes)
        {
            int value = _keys[key].BeginWrite();
            await host.Cache().SetStringAsync($"cart {key}", $"{value}", StoreHosts.Session);
            _keys[key].EndWrite(value);
            return;
        }

        int latest = _keys[key].Latest;
        int read = int.Parse(await host.Cache().GetStringAsync($"cart {key}") ?? "0", CultureInfo.InvariantCulture);
        Interlocked.Increment(ref _reads);
        if (!_keys[key].Allows(read, latest) && _serving.Contains(host))
        {
            _wrong.Enqueue($"cart {key} was {read} after {latest} had returned");
        }
    }
}
