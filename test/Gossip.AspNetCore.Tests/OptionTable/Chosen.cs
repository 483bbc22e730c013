using System.Net;
using System.Threading.RateLimiting;
using Gossip.Caching.Distributed;
using Gossip.Hosting;
using Gossip.Jobs;
using Gossip.Messaging;
using Gossip.RateLimiting;
using Gossip.ServiceDiscovery;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.AspNetCore.Tests.OptionTable;

/// <summary>One value for each type of options, and a check that the running part behaves accordingly.</summary>
internal static class Chosen
{
    public const string Name = "chosen";

    public static ReplicatedMapOptions Map => new() { MaximumEntries = 1 };

    public static void Set(GossipOptions options) => options.NodeName = Name;

    public static void Set(GossipHostingOptions options) => options.ClusterName = Name;

    public static void Set(MessengerOptions options) => options.RequestTimeout = TimeSpan.FromMilliseconds(7);

    public static void Set(GossipDistributedCacheOptions options) => options.MaximumValueLength = 7;

    public static void Set(SharedRateLimitOptions options) => options.MaximumKeys = 4;

    public static void Set(GossipServiceDiscoveryOptions options) => options.ShouldApplyHostNameMetadata = _ => true;

    public static void Set(JobOptions options) => options.Name = Name;

    public static void Set(GossipWebOptions options) => options.Alone = true;

    public static void Set(FixedWindowRateLimiterOptions options)
    {
        options.PermitLimit = 1;
        options.Window = TimeSpan.FromHours(1);
    }

    public static void Set(SlidingWindowRateLimiterOptions options)
    {
        options.PermitLimit = 1;
        options.Window = TimeSpan.FromHours(1);
        options.SegmentsPerWindow = 2;
    }

    public static void Set(TokenBucketRateLimiterOptions options)
    {
        options.TokenLimit = 1;
        options.TokensPerPeriod = 1;
        options.ReplenishmentPeriod = TimeSpan.FromHours(1);
    }

    public static void Set(ConcurrencyLimiterOptions options) => options.PermitLimit = 1;

    public static T New<T>(Action<T> set)
        where T : new()
    {
        var options = new T();
        set(options);
        return options;
    }

    public static Task NamesNodeAsync(IHost host) => EqualsAsync(NodeOf(host).LocalMember.Name, Name);

    public static Task LabelsClusterAsync(IHost host) => EqualsAsync(NodeOf(host).Context.Options.Label, Name);

    public static Task NamesJobAsync(IHost host) => EqualsAsync(host.Get<IJobMonitor>().GetJobs().Single().Name, Name);

    /// <summary>Without the option, a host in production that has no key does not start.</summary>
    public static Task RunsAloneAsync(IHost host) => EqualsAsync(NodeOf(host).LocalMember.EndPoint.Address, IPAddress.Loopback);

    public static Task PublishesPortAsync(IHost host) =>
        EqualsAsync(ServiceRecord.Read(NodeOf(host).LocalMember.Metadata.Span).Single().Port, 8080);

    public static Task EndsRequestAsync(IHost host) => EndsRequestAsync(host.Get<Messenger>());

    public static async Task EndsRequestAsync(Messenger messenger)
    {
        Request<int, int> request = messenger.Request<int, int>("silent");
        using IDisposable answering = request.Answer(async (number, _, cancellationToken) =>
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return number;
        });

        await Assert.ThatAsync(
            () => request.AskAsync(messenger.Cluster.LocalMember, 1),
            Throws.TypeOf<RequestFailedException>().With.Message.Match("within 0.007 s"));
    }

    public static async Task FillsMapAsync(ReplicatedMap<int> map)
    {
        await map.SetAsync("first", 1);

        await Assert.ThatAsync(async () => await map.SetAsync("second", 2), Throws.Exception.With.Message.Contains("at most 1 entries"));
    }

    public static Task RefusesValueAsync(IHost host) => Assert.ThatAsync(
        () => host.Get<IDistributedCache>().SetAsync("key", new byte[8]),
        Throws.Exception.With.Message.Contains("MaximumValueLength allows 7."));

    public static async Task ForgetsCountAsync(IHost host)
    {
        List<bool> granted = [];
        foreach (int key in (int[])[0, 0, .. Enumerable.Range(1, 20), 0])
        {
            await using RateLimiter limiter =
                host.Get<SharedRateLimits>().CreateFixedWindowLimiter($"{key}", New<FixedWindowRateLimiterOptions>(Set));
            using RateLimitLease lease = await limiter.AcquireAsync();
            granted.Add(lease.IsAcquired);
        }

        Assert.That((granted[0], granted[1], granted[^1]), Is.EqualTo((true, false, true)));
    }

    public static Task AppliesHostNameAsync(IHost host) => Eventually.Async(async () =>
    {
        ServiceEndpointSource source = await host.Get<ServiceEndpointResolver>().GetEndpointsAsync("http://orders", CancellationToken.None);
        return source.Endpoints is [{ EndPoint: UriEndPoint { Uri.Port: 8080 } } endpoint]
            && endpoint.Features.Get<IHostNameFeature>() is not null;
    });

    /// <summary>The only node of a host, with or without a name.</summary>
    public static Cluster NodeOf(IHost host) => host.Services.GetKeyedServices<Cluster>(KeyedService.AnyKey).Single();

    public static Task EqualsAsync<T>(T actual, T expected)
    {
        Assert.That(actual, Is.EqualTo(expected));
        return Task.CompletedTask;
    }
}
