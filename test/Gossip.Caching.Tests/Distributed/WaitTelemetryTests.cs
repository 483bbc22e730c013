using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Caching.Distributed;
using Gossip.Caching.Tests.Distributed.Store;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>What an operator sees of a call that waits.</summary>
public sealed class WaitTelemetryTests
{
    private const string Source = "Gossip.Caching.Distributed";

    [Test]
    public async Task A_write_that_waits_for_another_instance_has_a_span_and_a_local_read_has_none()
    {
        await using var hosts = new CacheHosts();
        IHost first = await hosts.StartAsync();
        await hosts.StartAsync();
        await first.Cache().SetStringAsync("cart", "apples");
        using var request = new Request();

        first.Cache().SetString("cart", "shoes");
        await first.Cache().GetAsync("cart");
        first.Cache().Remove("cart");

        Assert.That(request.Waits, Is.EqualTo(["gossip.cache.set confirmation", "gossip.cache.remove confirmation"]));
        Assert.That(request.Spans.Select(span => span.Parent), Has.All.SameAs(request.Root));
        Assert.That(Activity.Current, Is.SameAs(request.Root));
    }

    [Test]
    [Category("Medium")]
    public async Task Calls_of_an_instance_that_is_cut_off_say_that_they_wait_for_the_quorum()
    {
        await using var hosts = new StoreHosts();
        await hosts.StartAsync(CacheStoreRole.None);
        IHost second = await hosts.StartAsync(CacheStoreRole.None);
        using IDisposable cut = hosts.CutOff(second);
        await Eventually.Async(() => second.CacheStatistics().BehindReason is not null);
        using var request = new Request();
        using var gone = new CancellationTokenSource();

        Task calls = Task.WhenAll(second.Cache().GetAsync("cart", gone.Token), second.Cache().SetStringAsync("cart", "shoes", gone.Token));
        await gone.CancelAsync();
        await calls.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Assert.That(request.Waits, Is.EquivalentTo(["gossip.cache.get quorum", "gossip.cache.set quorum"]));
        Assert.That(request.Spans.Select(span => span.GetTagItem("gossip.reason")), Has.All.Not.Null);
        Assert.That(request.Spans.Select(span => span.Status), Has.All.EqualTo(ActivityStatusCode.Error));
    }

    [Test]
    [Category("Medium")]
    public async Task Calls_of_an_instance_without_the_store_say_that_they_wait_for_the_move()
    {
        await using var hosts = new StoreHosts();
        IHost old = await hosts.StartAsync(configure: options => options.ListStore = null);
        await old.Cache().SetStringAsync("cart", "apples", StoreHosts.Session);
        IHost next = hosts.Build(CacheStoreRole.None);
        using var gone = new CancellationTokenSource();
        Task start = next.StartAsync(gone.Token);
        await hosts.LoggedAsync("cannot list its entries");
        await Eventually.Async(() => next.CacheStatistics().BehindReason?.Contains("backing store", StringComparison.Ordinal) == true);
        using var request = new Request();

        Task read = next.Cache().GetAsync("cart", gone.Token);
        await gone.CancelAsync();
        await Task.WhenAll(start, read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Assert.That(request.Waits, Is.EqualTo(["gossip.cache.get move"]));
    }

    [Test]
    public async Task The_wait_for_a_store_has_its_own_span()
    {
        await using var hosts = new StoreHosts();
        IHost host = await hosts.StartAsync();
        using var request = new Request();

        await host.Cache().GetAsync("unknown");
        await host.Cache().SetStringAsync("cart", "shoes", StoreHosts.Session);

        Assert.That(request.Waits, Is.EqualTo(["gossip.cache.get store", "gossip.cache.set store", "gossip.cache.set confirmation"]));
    }

    [Test]
    public async Task Each_write_is_measured_with_its_failure()
    {
        var mine = new KeyValuePair<string, object?>("test", Guid.NewGuid());
        ConcurrentQueue<string> measured = [];
        using var metrics = new MetricRecorder(
            instrument => instrument is { Name: "gossip.cache.write.duration", Meter.Name: Source }
                && instrument.Meter.Tags!.Contains(mine),
            write => measured.Enqueue(string.Join(' ', write.Tags.Select(tag => tag.Value))));
        await using var hosts = new CacheHosts();
        IHost host = await hosts.StartAsync(services => services
            .Configure<GossipOptions>(options => options.MetricTags = [mine])
            .Configure<GossipDistributedCacheOptions>(options => options.MaximumValueLength = 5));

        await host.Cache().SetStringAsync("cart", "shoes");
        await host.Cache().GetAsync("cart");
        host.Cache().Remove("cart");
        await Assert.ThatAsync(() => host.Cache().SetStringAsync("cart", "too long"), Throws.ArgumentException);

        Assert.That(measured, Is.EqualTo(["set", "remove", "set System.ArgumentException"]));
    }

    /// <summary>The span of a request, and the cache's spans in its trace.</summary>
    private sealed class Request : IDisposable
    {
        private readonly ActivityListener _listener = new() { ShouldListenTo = source => source.Name == Source };

        public Request()
        {
            _listener.Sample = (ref options) =>
                options.TraceId == Root.TraceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None;
            _listener.ActivityStopped = span =>
            {
                if (span.TraceId == Root.TraceId)
                {
                    Spans.Enqueue(span);
                }
            };
            Root.Start();
            ActivitySource.AddActivityListener(_listener);
        }

        public Activity Root { get; } = new("request");

        public ConcurrentQueue<Activity> Spans { get; } = [];

        public IEnumerable<string> Waits => Spans.Select(span => $"{span.OperationName} {span.GetTagItem("gossip.waits_for")}");

        public void Dispose()
        {
            _listener.Dispose();
            Root.Dispose();
        }
    }
}
