using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting.Tests.FirstWeek;

/// <summary>
/// Replicas of a service over loopback sockets, as Kubernetes runs them: one has traffic, and is in DNS, from when it is ready until it is told to stop.
/// </summary>
internal sealed class Deployment(HostFixture hosts) : ISeedProvider
{
    private static readonly TimeSpan ProbePeriod = TimeSpan.FromMilliseconds(10);

    /// <summary>After a pod has become ready Kubernetes needs more than this to stop the next one: it probes once a second at most.</summary>
    private static readonly TimeSpan Reaction = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<IHost, IPEndPoint> _serving = new();
    private readonly IPEndPoint _nowhere = FreePort.Next();

    /// <summary>Those that have traffic.</summary>
    public IReadOnlyCollection<IHost> Serving => [.. _serving.Keys];

    /// <summary>Starts a replica and waits until it is ready.</summary>
    public async Task<IHost> StartAsync(string name)
    {
        IHost replica = await hosts.StartAsync(services =>
        {
            services.AddSingleton<ISeedProvider>(this);
            services.AddGossip(options =>
            {
                options.NodeName = name;
                options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
                options.Patient();
            }).ConfigureHosting(hosting => hosting.ClusterName = "shop");
            services.AddHealthChecks().AddGossip();
            services.AddLogging(logging => logging.AddFilter("Microsoft", LogLevel.None));
        });
        using var deadline = new CancellationTokenSource(HostFixture.Enough);
        while (!await IsReadyAsync(replica))
        {
            await Task.Delay(ProbePeriod, deadline.Token);
        }

        _serving[replica] = replica.Cluster().LocalMember.EndPoint;
        await Task.Delay(Reaction, deadline.Token);
        return replica;
    }

    /// <summary>Takes the traffic from a replica and stops it.</summary>
    public async Task StopAsync(IHost replica)
    {
        _serving.TryRemove(replica, out _);
        await replica.StopAsync().WaitAsync(HostFixture.Enough);
    }

    /// <summary>Probes those that have traffic until it is told to end.</summary>
    /// <returns>The fewest that were ready at the same time.</returns>
    public async Task<int> CountReadyAsync(CancellationToken end)
    {
        int fewest = int.MaxValue;
        while (!end.IsCancellationRequested)
        {
            bool[] ready = await Task.WhenAll(Serving.Select(IsReadyAsync));
            fewest = Math.Min(fewest, ready.Count(isReady => isReady));
            await Task.Delay(ProbePeriod, CancellationToken.None);
        }

        return fewest;
    }

    /// <summary>Waits until every replica that has traffic knows exactly these, where they are now.</summary>
    public async Task AgreeAsync()
    {
        using var deadline = new CancellationTokenSource(HostFixture.Enough);
        string[] all = [.. Serving.Select(replica => $"{replica.Cluster().LocalMember.Address}").Order()];
        while (!Serving.All(replica => replica.Cluster().Members.Select(member => $"{member.Address}").Order().SequenceEqual(all)))
        {
            await Task.Delay(ProbePeriod, deadline.Token);
        }
    }

    /// <summary>The replicas that are ready, as DNS knows them, or a seed that cannot be reached.</summary>
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
    {
        string[] ready = [.. _serving.Values.Select(endPoint => $"{endPoint}")];
        return new(ready.Length > 0 ? ready : [$"{_nowhere}"]);
    }

    /// <summary>ASP.NET Core answers 200, which means ready, unless the service is unhealthy.</summary>
    private static async Task<bool> IsReadyAsync(IHost replica) =>
        (await replica.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status != HealthStatus.Unhealthy;
}
