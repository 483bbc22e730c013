using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>The contract with two instances of a cluster, and the differences that docs/sessions.md names.</summary>
internal sealed class GossipContractTests : SharedCacheContract
{
    private readonly CacheHosts _hosts = new();

    protected override DateTimeOffset Now => _hosts.Time.GetUtcNow();

    [SetUp]
    public async Task StartAsync()
    {
        Writer = (await _hosts.StartAsync()).Cache();
        Reader = (await _hosts.StartAsync()).Cache();
    }

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task The_earlier_of_two_absolute_expiries_counts() => Assert.That(await TakesTheEarlierExpiryAsync(), Is.True);

    [Test]
    public async Task A_value_without_an_expiry_does_not_inherit_one() => Assert.That(await ForgetsTheFormerExpiryAsync(), Is.True);

    [Test]
    public async Task A_value_above_the_limit_is_refused_and_the_former_one_stays()
    {
        await Writer.SetAsync("key", Value, Forever);

        Assert.That(
            () => Writer.SetAsync("key", new byte[(1 << 20) + 1], Forever),
            Throws.ArgumentException.With.Message.Contains("1,048,577 bytes, and Gossip:DistributedCache:MaximumValueLength allows 1,048,576"));
        Assert.That(await Reader.GetAsync("key"), Is.EqualTo(Value));
    }

    [Test]
    public async Task A_key_above_the_limit_cannot_be_set_and_is_missing_for_all_other_calls()
    {
        string longest = new('ü', ReplicatedMapOptions.MaximumKeyLength / 2);
        await Writer.SetAsync(longest, Value, Forever);

        Assert.That(() => Writer.SetAsync($"{longest}!", Value, Forever), Throws.ArgumentException.With.Message.Contains("513 bytes"));
        await Writer.RefreshAsync($"{longest}!");
        await Writer.RemoveAsync($"{longest}!");
        Assert.That(await Reader.GetAsync($"{longest}!"), Is.Null);
        Assert.That(await Reader.GetAsync(longest), Is.EqualTo(Value));
    }

    [Test]
    public async Task The_latest_and_longest_expiries_are_accepted()
    {
        await Writer.SetAsync("key", Value, new()
        {
            AbsoluteExpiration = DateTimeOffset.MaxValue,
            AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue,
            SlidingExpiration = TimeSpan.MaxValue,
        });

        Assert.That(await Reader.GetAsync("key"), Is.EqualTo(Value));
    }

    [Test]
    public async Task Synchronous_calls_do_not_need_the_context_that_they_block()
    {
        TaskScheduler oneAtATime = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        await PassAsync(TimeSpan.FromMinutes(1));

        byte[]? removed = await Task.Factory.StartNew(
            () =>
            {
                Reader.Get("key");
                Writer.Set("key", Value, Forever);
                Writer.Remove("key");
                return Reader.Get("key");
            },
            CancellationToken.None,
            TaskCreationOptions.None,
            oneAtATime).WaitAsync(Patience.Limit);

        Assert.That(removed, Is.Null);
    }

    protected override Task PassAsync(TimeSpan time) => _hosts.PassAsync(time);
}
