using Gossip.Caching.Distributed;

namespace Gossip.Caching.Tests.Distributed;

[NonParallelizable]
internal sealed class BlockedThreadsTests
{
    [Test]
    public async Task Hundreds_of_blocked_calls_leave_the_pool_a_thread_for_their_answer()
    {
        ThreadPool.GetMinThreads(out int before, out _);
        using var all = new CountdownEvent(300);

        // By itself the pool would need minutes for this many threads.
        bool[] haveMet = await Task.WhenAll(Enumerable.Range(0, all.InitialCount).Select(_ => Task.Run(() => BlockedThreads.Run(() =>
        {
            all.Signal();
            return all.Wait(Patience.Limit);
        }))));

        ThreadPool.GetMinThreads(out int after, out _);
        Assert.That(haveMet, Is.All.True);
        Assert.That(after, Is.EqualTo(before));
    }
}
