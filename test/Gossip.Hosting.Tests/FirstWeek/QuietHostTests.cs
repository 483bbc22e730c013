using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting.Tests.FirstWeek;

/// <summary>All that a healthy host logs in its life.</summary>
public sealed class QuietHostTests
{
    [Test]
    public async Task A_lone_host_logs_four_lines_however_often_it_looks_for_others()
    {
        await using var hosts = new HostFixture();
        var seeds = new CountedSeeds();
        IHost host = await StartAsync(hosts, options => (options.SeedProvider, options.Limits.LogInterval) = (seeds, TimeSpan.FromMilliseconds(1)));

        await Eventually.Async(() => seeds.Count >= 5);
        await host.StopAsync();

        AssertLines(hosts, "a listens on", "This node is alone", "a left the cluster", "a shut down");
    }

    [Test]
    public async Task A_host_that_joins_another_logs_five_lines()
    {
        await using var hosts = new HostFixture();
        Cluster other = await hosts.StartPeerAsync("b", "shop");
        IHost host = await StartAsync(hosts, _ => { });

        await host.Cluster().JoinAsync([$"{other.LocalMember.EndPoint}"]);
        await Eventually.Async(() => host.Cluster().AliveCount == 2 && other.AliveCount == 2);
        await host.StopAsync();

        AssertLines(hosts, "The node of the cluster has no seeds", "a listens on", "b joined", "a left the cluster", "a shut down");
    }

    private static Task<IHost> StartAsync(HostFixture hosts, Action<GossipOptions> configure) => hosts.StartAsync(services => services
        .AddLogging(logging => logging.AddFilter("Microsoft", LogLevel.None))
        .AddGossip(hosts.Quick("a")).Configure(configure).ConfigureHosting(hosting => hosting.ClusterName = "shop"));

    private static void AssertLines(HostFixture hosts, params string[] beginnings) => Assert.That(
        hosts.Log.Entries.Select(entry => beginnings.FirstOrDefault(beginning => entry.Text.StartsWith(beginning, StringComparison.Ordinal)) ?? entry.Text),
        Is.EquivalentTo(beginnings));

    private sealed class CountedSeeds : ISeedProvider
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _count);
            return new([]);
        }
    }
}
