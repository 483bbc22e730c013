using System.Threading.RateLimiting;

namespace Gossip.RateLimiting.Tests;

/// <summary>When queued requests are served, and what refused ones are told.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class QueueTests : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    private readonly VirtualInstances _instances = new(2);

    public void Dispose() => _instances.Dispose();

    [Test]
    public void A_client_that_obeys_retry_after_is_served([Values] Kind kind, [Values] QueueProcessingOrder order, [Seed] int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 15; round++)
        {
            int limit = random.Next(1, 6), queue = random.Next(2) * random.Next(12);
            using RateLimiter limiter = Create(kind, $"{round}", limit, queue, order, refill: random.Next(1, 6));
            List<(int Permits, Task<RateLimitLease> Lease)> requests = [];
            while (!requests.Exists(request => IsRefused(request.Lease)))
            {
                _instances.Advance(random.NextDouble() * 0.4);
                int permits = random.Next(1, limit + 1);
                requests.Add((permits, Acquire(limiter, permits)));
            }

            (int wanted, Task<RateLimitLease> refused) = requests.Find(request => IsRefused(request.Lease));
            Assert.That(refused.Result.TryGetMetadata(MetadataName.RetryAfter, out TimeSpan wait), $"round {round} of seed {seed}");
            _instances.Advance((int)wait.TotalSeconds);

            Assert.That(IsGranted(Acquire(limiter, wanted)), $"round {round} of seed {seed}");
        }
    }

    [TestCase(0, 3)]
    [TestCase(1, 4)]
    [TestCase(4, 10)]
    public void Retry_after_is_the_time_that_the_queue_needs_in_whole_seconds(int queue, int seconds)
    {
        using RateLimiter limiter = Create(Kind.FixedWindow, "key", limit: 2, queue);
        Task<RateLimitLease>[] requests = [.. Enumerable.Range(0, 2 + queue + 1).Select(_ => Acquire(limiter, 1))];

        requests[^1].Result.TryGetMetadata(MetadataName.RetryAfter, out TimeSpan wait);

        Assert.That(wait, Is.EqualTo(TimeSpan.FromSeconds(seconds)));
    }

    [Test]
    public void A_request_does_not_wait_for_the_permits_of_one_that_was_cancelled()
    {
        using RateLimiter limiter = Create(Kind.TokenBucket, "key", limit: 5, queue: 6);
        using var cancel = new CancellationTokenSource();
        Acquire(limiter, 4);
        Acquire(limiter, 5, cancel.Token);
        Task<RateLimitLease> small = Acquire(limiter, 1);
        Assert.That(small.IsCompleted, Is.False);

        cancel.Cancel();
        _instances.Advance(0.02);

        Assert.That(IsGranted(small));
    }

    [Test]
    public void With_newest_first_a_request_does_not_wait_for_the_permits_of_an_older()
    {
        using RateLimiter limiter = Create(Kind.TokenBucket, "key", limit: 5, queue: 6, QueueProcessingOrder.NewestFirst);
        Task<RateLimitLease>[] requests = [Acquire(limiter, 5), Acquire(limiter, 5), Acquire(limiter, 1)];

        _instances.Cluster.Advance(Period);

        Assert.That(requests.Select(IsGranted), Is.EqualTo(new[] { true, false, true }));
    }

    [Test]
    public void A_limiter_is_idle_only_without_leases_and_used_permits()
    {
        using RateLimiter limiter = Create(Kind.FixedWindow, "key", limit: 5, queue: 0);
        Acquire(limiter, 1).Result.Dispose();
        Assert.That(limiter.IdleDuration, Is.Null, "a permit is in use");

        RateLimitLease lease = Acquire(limiter, 1).Result;
        _instances.Cluster.Advance(Period * 2);
        Assert.That(limiter.IdleDuration, Is.Null, "a request is running");

        lease.Dispose();
        Assert.That(limiter.IdleDuration, Is.EqualTo(Period).Within(TimeSpan.FromSeconds(0.1)));
    }

    [Test]
    public void A_lease_tells_the_limit_the_remaining_permits_and_the_reset()
    {
        using RateLimiter limiter = Create(Kind.TokenBucket, "key", limit: 5, queue: 0);
        Assert.That(limiter.GetStatistics(), Is.Null, "the owner was not asked yet");

        Assert.That(
            new[] { Status(2), Status(0), Status(4), Status(3) },
            Is.EqualTo(new[] { "3 of 5, 6 s", "3 of 5, 6 s", "3 of 5, 6 s", "0 of 5, 15 s" }));

        string? Status(int permits) => Acquire(limiter, permits).Result.TryGetMetadata(RateLimitStatus.Metadata, out RateLimitStatus? status)
            ? $"{status!.Remaining} of {status.Limit}, {status.ResetAfter.TotalSeconds} s"
            : null;
    }

    private static bool IsGranted(Task<RateLimitLease> request) => request is { IsCompletedSuccessfully: true, Result.IsAcquired: true };

    private static bool IsRefused(Task<RateLimitLease> request) => request is { IsCompletedSuccessfully: true, Result.IsAcquired: false };

    private RateLimiter Create(Kind kind, string key, int limit, int queue, QueueProcessingOrder order = QueueProcessingOrder.OldestFirst, int refill = 1) => kind switch
    {
        Kind.FixedWindow => _instances[1].Limits.CreateFixedWindowLimiter(
            key, new() { PermitLimit = limit, Window = Period, QueueLimit = queue, QueueProcessingOrder = order }),
        Kind.SlidingWindow => _instances[1].Limits.CreateSlidingWindowLimiter(
            key, new() { PermitLimit = limit, Window = Period, SegmentsPerWindow = 3, QueueLimit = queue, QueueProcessingOrder = order }),
        _ => _instances[1].Limits.CreateTokenBucketLimiter(
            key, new() { TokenLimit = limit, TokensPerPeriod = refill, ReplenishmentPeriod = Period, QueueLimit = queue, QueueProcessingOrder = order }),
    };

    /// <summary>Returns when the request is decided or queued.</summary>
    private Task<RateLimitLease> Acquire(RateLimiter limiter, int permits, CancellationToken cancellationToken = default)
    {
        Task<RateLimitLease> request = _instances.Cluster.Simulator.Start(async () => await limiter.AcquireAsync(permits, cancellationToken));
        _instances.Advance(0.02);
        return request;
    }
}
