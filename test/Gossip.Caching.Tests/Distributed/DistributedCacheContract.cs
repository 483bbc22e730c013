using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>What every <see cref="IDistributedCache"/> does. One instance of an application writes, and another reads.</summary>
internal abstract class DistributedCacheContract
{
    protected static readonly byte[] Value = [1, 2, 3];
    protected static readonly DistributedCacheEntryOptions Forever = new();

    protected IDistributedCache Writer { get; set; } = null!;

    protected IDistributedCache Reader { get; set; } = null!;

    /// <summary>The time as the cache knows it.</summary>
    protected abstract DateTimeOffset Now { get; }

    [Test]
    public async Task A_key_that_was_never_set_is_a_miss()
    {
        Assert.That(await Reader.GetAsync("key"), Is.Null);
        Assert.That(Reader.Get("key"), Is.Null);
    }

    [TestCase(0)]
    [TestCase(1)]
    [TestCase(1024)]
    [TestCase(1 << 20)]
    [TestCase((1 << 20) + 1)]
    [TestCase(1_500_000)]
    public async Task A_value_is_read_as_soon_as_it_is_set(int length)
    {
        byte[] value = [.. Enumerable.Range(0, length).Select(number => (byte)(number % 251))];

        await Writer.SetAsync("key", value, Forever);

        Assert.That((await Reader.GetAsync("key"))?.SequenceEqual(value), Is.True);
    }

    [Test]
    public void The_synchronous_calls_set_refresh_read_and_remove()
    {
        Writer.Set("key", Value, Sliding(10));
        Reader.Refresh("key");
        Assert.That(Reader.Get("key"), Is.EqualTo(Value));

        Writer.Remove("key");
        Assert.That(Reader.Get("key"), Is.Null);
    }

    [Test]
    public async Task Instances_that_take_turns_always_read_the_last_value()
    {
        for (int count = 0; count < 100; count++)
        {
            IDistributedCache cache = count % 2 == 0 ? Writer : Reader;
            Assert.That(await cache.GetStringAsync("key") ?? "0", Is.EqualTo($"{count}"));
            await cache.SetStringAsync("key", $"{count + 1}", Sliding(10));
        }
    }

    [Test]
    public async Task Concurrent_writes_of_different_keys_are_all_kept()
    {
        string[] keys = [.. Enumerable.Range(0, 200).Select(number => $"{number}")];

        await Task.WhenAll(keys.Select((key, number) => Task.Run(() => (number % 2 == 0 ? Writer : Reader).SetStringAsync(key, key))));

        Assert.That(await Task.WhenAll(keys.Select(key => Reader.GetStringAsync(key))), Is.EqualTo(keys));
    }

    [Test]
    public async Task Keys_are_compared_exactly()
    {
        string[] keys = ["key", "Key", "key ", "ключ 🔑", "\u00e9", "e\u0301", ""];
        foreach (string key in keys)
        {
            await Writer.SetStringAsync(key, key);
        }

        Assert.That(await Task.WhenAll(keys.Select(key => Reader.GetStringAsync(key))), Is.EqualTo(keys));
    }

    [Test]
    public async Task A_removed_key_is_a_miss_until_it_is_set_again()
    {
        await Writer.SetAsync("key", Value, Sliding(10));
        await Reader.RemoveAsync("key");
        await Writer.RefreshAsync("key");
        Assert.That(await Writer.GetAsync("key"), Is.Null);

        await Writer.SetAsync("key", [4], Sliding(10));
        Assert.That(await Reader.GetAsync("key"), Is.EqualTo(new byte[] { 4 }));
    }

    [Test]
    public async Task Refreshing_or_removing_a_missing_key_does_nothing()
    {
        await Writer.RefreshAsync("key");
        await Writer.RemoveAsync("key");

        Assert.That(await Reader.GetAsync("key"), Is.Null);
    }

    [Test]
    public async Task An_entry_without_an_expiry_stays()
    {
        await Writer.SetAsync("key", Value, Forever);

        await PassAsync(TimeSpan.FromDays(400));

        Assert.That(await Reader.GetAsync("key"), Is.EqualTo(Value));
    }

    [Test]
    public async Task Reading_does_not_move_an_absolute_expiry([Values] bool isRelative)
    {
        await Writer.SetAsync("key", Value, isRelative ? Absolute(60) : new() { AbsoluteExpiration = Now.AddMinutes(60).ToOffset(TimeSpan.FromHours(-7)) });

        await PassAsync(TimeSpan.FromMinutes(50));
        Assert.That(await Reader.GetAsync("key"), Is.EqualTo(Value));
        await PassAsync(TimeSpan.FromMinutes(20));
        Assert.That((await Reader.GetAsync("key"), await Writer.GetAsync("key")), Is.EqualTo(default((byte[], byte[]))));
    }

    [Test]
    public async Task An_expired_entry_is_not_revived_by_a_refresh()
    {
        await Writer.SetAsync("key", Value, Sliding(20));

        await PassAsync(TimeSpan.FromMinutes(30));
        await Reader.RefreshAsync("key");

        Assert.That(await Reader.GetAsync("key"), Is.Null);
    }

    [Test]
    public async Task Use_on_one_instance_renews_a_sliding_expiry_on_all([Values] bool onlyRefreshes)
    {
        await Writer.SetAsync("key", Value, Sliding(30));
        for (int use = 0; use < 3; use++)
        {
            await PassAsync(TimeSpan.FromMinutes(20));
            await (onlyRefreshes ? Reader.RefreshAsync("key") : Reader.GetAsync("key"));
        }

        await PassAsync(TimeSpan.FromMinutes(20));
        Assert.That(await Writer.GetAsync("key"), Is.EqualTo(Value));
        await PassAsync(TimeSpan.FromMinutes(40));
        Assert.That(await Writer.GetAsync("key"), Is.Null);
    }

    [Test]
    public async Task A_sliding_expiry_ends_at_the_absolute_one()
    {
        await Writer.SetAsync("key", Value, Absolute(50).SetSlidingExpiration(TimeSpan.FromMinutes(30)));
        for (int use = 0; use < 2; use++)
        {
            await PassAsync(TimeSpan.FromMinutes(20));
            Assert.That(await Reader.GetAsync("key"), Is.EqualTo(Value));
        }

        await PassAsync(TimeSpan.FromMinutes(20));

        Assert.That(await Reader.GetAsync("key"), Is.Null);
    }

    [Test]
    public async Task A_new_value_has_its_own_expiry()
    {
        await Writer.SetAsync("shorter", Value, Absolute(60));
        await Writer.SetAsync("longer", Value, Absolute(10));
        await Reader.SetAsync("shorter", Value, Absolute(10));
        await Reader.SetAsync("longer", Value, Absolute(60));

        await PassAsync(TimeSpan.FromMinutes(30));

        Assert.That(await Writer.GetAsync("shorter"), Is.Null);
        Assert.That(await Writer.GetAsync("longer"), Is.EqualTo(Value));
    }

    [Test]
    public async Task An_expiry_far_in_the_future_is_accepted()
    {
        await Writer.SetAsync("absolute", Value, new() { AbsoluteExpiration = DateTimeOffset.MaxValue.AddYears(-1) });
        await Writer.SetAsync("sliding", Value, new() { SlidingExpiration = TimeSpan.FromDays(36_500) });

        await PassAsync(TimeSpan.FromDays(400));

        Assert.That(await Reader.GetAsync("absolute"), Is.EqualTo(Value));
        Assert.That(await Reader.GetAsync("sliding"), Is.EqualTo(Value));
    }

    [TestCase("key")]
    [TestCase("value")]
    [TestCase("options")]
    public void A_write_with_a_null_argument_is_refused(string name)
    {
        (string key, byte[] value, DistributedCacheEntryOptions options) = (name == "key" ? null! : "key", name == "value" ? null! : Value, name == "options" ? null! : Forever);

        Assert.That(() => Writer.Set(key, value, options), Throws.ArgumentNullException);
        Assert.That(() => Writer.SetAsync(key, value, options), Throws.ArgumentNullException);
    }

    [Test]
    public void A_null_key_is_refused_by_every_call()
    {
        Assert.That(() => Reader.Get(null!), Throws.ArgumentNullException);
        Assert.That(() => Reader.GetAsync(null!), Throws.ArgumentNullException);
        Assert.That(() => Reader.Refresh(null!), Throws.ArgumentNullException);
        Assert.That(() => Reader.RefreshAsync(null!), Throws.ArgumentNullException);
        Assert.That(() => Reader.Remove(null!), Throws.ArgumentNullException);
        Assert.That(() => Reader.RemoveAsync(null!), Throws.ArgumentNullException);
    }

    protected static DistributedCacheEntryOptions Sliding(int minutes) => new() { SlidingExpiration = TimeSpan.FromMinutes(minutes) };

    protected static DistributedCacheEntryOptions Absolute(int minutes) => new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(minutes) };

    /// <summary>Lets time pass for the cache, without waiting for it.</summary>
    protected abstract Task PassAsync(TimeSpan time);

    /// <summary>Whether an entry with both kinds of absolute expiry ends at the earlier one.</summary>
    protected async Task<bool> TakesTheEarlierExpiryAsync()
    {
        await Writer.SetAsync("key", Value, Absolute(60).SetAbsoluteExpiration(Now.AddMinutes(10)));
        await PassAsync(TimeSpan.FromMinutes(30));
        return await Reader.GetAsync("key") is null;
    }

    /// <summary>Whether a value without an expiry outlives the expiry of the value that it replaces.</summary>
    protected async Task<bool> ForgetsTheFormerExpiryAsync()
    {
        await Writer.SetAsync("key", Value, Absolute(10));
        await Writer.SetAsync("key", Value, Forever);
        await PassAsync(TimeSpan.FromMinutes(30));
        return await Reader.GetAsync("key") is not null;
    }
}
