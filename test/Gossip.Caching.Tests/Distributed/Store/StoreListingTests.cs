using System.Runtime.CompilerServices;
using Gossip.Caching.Distributed.Migration;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>A listing of the store that is slow, or stops in the middle.</summary>
internal sealed class StoreListingTests
{
    private int _closed;

    [Test]
    public async Task A_listing_that_hangs_is_cancelled_and_the_next_one_gets_twice_the_time()
    {
        var time = new FakeTimeProvider();
        var listing = new StoreListing(ListAsync, time);

        foreach ((int tries, int minutes) in ((int, int)[])[(1, 5), (2, 10)])
        {
            Task reading = listing.ReadAsync(CancellationToken.None).ToListAsync().AsTask();
            time.Advance(TimeSpan.FromMinutes(minutes));

            await Assert.ThatAsync(
                () => reading.WaitAsync(Patience.Limit), Throws.TypeOf<MoveRefusedException>().With.Message.Contains($"{minutes * 60} s"));
            await Eventually.Async(() => Volatile.Read(ref _closed) == tries);
        }
    }

    [Test]
    public async Task A_listing_may_take_nearly_five_minutes_for_its_first_entry()
    {
        var time = new FakeTimeProvider();
        var found = new TaskCompletionSource();
        var listing = new StoreListing(_ => ListLateAsync(), time);
        Task<int> reading = listing.ReadAsync(CancellationToken.None).CountAsync().AsTask();

        time.Advance(TimeSpan.FromSeconds(299));
        found.SetResult();

        Assert.That(await reading.WaitAsync(Patience.Limit), Is.EqualTo(1));

        async IAsyncEnumerable<KeyValuePair<string, DistributedCacheEntryOptions>> ListLateAsync()
        {
            await found.Task;
            yield return new("cart", StoreHosts.Session);
        }
    }

    private async IAsyncEnumerable<KeyValuePair<string, DistributedCacheEntryOptions>> ListAsync(
        [EnumeratorCancellation] CancellationToken token)
    {
        try
        {
            yield return new("cart", StoreHosts.Session);
            await Task.Delay(Timeout.InfiniteTimeSpan, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            yield return new("ticket", StoreHosts.Session);
        }
        finally
        {
            Interlocked.Increment(ref _closed);
        }
    }
}
