using Gossip.Hosting.Registry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Hosting.Tests.Registry;

/// <summary>
/// Each fault of the registries that need a driver or a socket. Sessions see any registry only through its <see cref="RegistryView"/>, and
/// the tests of whole instances check them with a folder.
/// </summary>
[Category("Medium")]
internal sealed class RegistryFaultTests
{
    private static readonly DependencyFault[] Outages =
        [DependencyFault.Throws, DependencyFault.Hangs, DependencyFault.RefusesWrites, DependencyFault.ComesBackEmpty];

    private static readonly Dependency[] Registries = [Dependency.DatabaseRegistry, Dependency.KubernetesRegistry];

    [Test]
    public async Task Instances_outlast_a_fault_of_a_registry_in_a_database([ValueSource(nameof(Outages))] DependencyFault fault)
    {
        await using var database = new FaultyDatabase();
        await AssertOutlastsAsync(database, fault, name: "the table gossip_instances");
    }

    [Test]
    public async Task Instances_outlast_a_fault_of_a_registry_in_Kubernetes([ValueSource(nameof(Outages))] DependencyFault fault)
    {
        await using var leases = new FaultyLeases();
        await AssertOutlastsAsync(leases, fault, name: "namespace shop");
    }

    /// <summary>A round takes longer than the time between two, so the clock runs by itself.</summary>
    [Test]
    public async Task A_slow_registry_is_no_failure([ValueSource(nameof(Registries))] Dependency kind)
    {
        await using IFaultyRegistry registry = Create(kind);
        await using var hosts = new HostFixture();
        Instance a = await new Instance(hosts, "a", registry.Configure).StartAsync();
        await a.HealthyAsync();
        int rounds = a.Rounds;

        registry.Called = () => a.Clock.Advance(TimeSpan.FromSeconds(3.5));
        a.Clock.Advance(Sightings.Interval);
        await Eventually.Async(() => a.Rounds > rounds + 5);

        Assert.That((await a.HealthAsync()).Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(a.Logged(121), Is.Empty);
        registry.Called = null;
        await Instance.TogetherAsync(a, await new Instance(hosts, "b", registry.Configure).StartAsync());
    }

    [Test]
    public async Task A_call_that_hangs_is_cancelled_and_the_next_one_works([ValueSource(nameof(Registries))] Dependency kind)
    {
        await using IFaultyRegistry registry = Create(kind);
        await using var hosts = new HostFixture();
        Instance a = await new Instance(hosts, "a", registry.Configure).StartAsync();

        registry.Fault = DependencyFault.OneCallHangs;
        a.Clock.Advance(Sightings.Interval);
        await Eventually.Async(() => registry.Fault is null);
        await a.RunUntilAsync(() => a.Logged(121).Length > 0);

        await Eventually.Async(async () =>
        {
            a.Clock.Advance(TimeSpan.FromSeconds(0.5));
            return (await a.HealthAsync()).Status == HealthStatus.Healthy;
        });
        Assert.That(a.Logged(121)[0].Text, Does.Contain("did not answer"));
        await Instance.TogetherAsync(a, await new Instance(hosts, "b", registry.Configure).StartAsync());
    }

    private static IFaultyRegistry Create(Dependency kind) =>
        kind == Dependency.DatabaseRegistry ? new FaultyDatabase() : new FaultyLeases();

    private static async Task AssertOutlastsAsync(IFaultyRegistry registry, DependencyFault fault, string name)
    {
        await using var hosts = new HostFixture();
        Instance a = await new Instance(hosts, "a", registry.Configure).StartAsync();
        Instance b = await new Instance(hosts, "b", registry.Configure).StartAsync();
        await Instance.TogetherAsync(a, b);
        await a.StepAsync();
        RegistryView view = a.Host.Services.GetRequiredKeyedService<RegistryView>("");

        registry.Fault = fault;
        if (fault == DependencyFault.ComesBackEmpty)
        {
            registry.Clear();
            await b.StepAsync();
            await a.StepAsync();
            Assert.That(a.Logged(121), Is.Empty);
        }
        else
        {
            await AssertReportedAsync(a, fault, name);
        }

        Assert.That(view.MayBeRunning("b"), "The fault must not make a running instance count as ended.");
        Assert.That(a.Cluster.Members, Has.Count.EqualTo(2));
        await StopAsync(b);
        registry.Fault = null;

        await Eventually.Async(async () =>
        {
            a.Clock.Advance(TimeSpan.FromSeconds(0.5));
            return view.IsListed && (await a.HealthAsync()).Description?.Contains(name, StringComparison.Ordinal) == false;
        });
        await Instance.TogetherAsync(a, await new Instance(hosts, "c", registry.Configure).StartAsync());
    }

    /// <summary>The entry expires after four rounds of 5 s, or during one that waits for 15 s.</summary>
    private static async Task AssertReportedAsync(Instance instance, DependencyFault fault, string name)
    {
        int rounds = instance.Rounds;
        if (fault == DependencyFault.Hangs)
        {
            await instance.RunUntilAsync(() => instance.Rounds > rounds);
        }
        else
        {
            await instance.StepAsync(4);
        }

        HealthReportEntry health = await instance.HealthAsync();
        Assert.That(instance.Logged(121).Select(line => line.Text), Is.Not.Empty.And.All.Contains(name));
        Assert.That(health.Status, Is.EqualTo(HealthStatus.Degraded));
        Assert.That(health.Description, Does.Contain(name));
    }

    private static async Task StopAsync(Instance instance)
    {
        Task stop = instance.Host.StopAsync();
        await instance.RunUntilAsync(() => stop.IsCompleted);
        await stop;
    }
}
