using Gossip.Caching.Distributed;
using Gossip.Hosting.Storage;
using Gossip.InstanceTests.World;
using Gossip.Joining;
using Gossip.Messaging;
using Gossip.Security;
using Gossip.Simulation.Network;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.InstanceTests.Dependencies;

/// <summary>An instance with sessions, a map and a health check, which uses the dependency of an <see cref="Outage"/>.</summary>
internal sealed class DrillHost
{
    public const string MapName = "prices";

    private readonly Site _site;
    private readonly Outage _outage;
    private readonly ProcessClock _clock;
    private readonly InMemoryTransport _transport;
    private readonly IHost _host;

    public DrillHost(Site site, Outage outage, Machine machine)
    {
        _site = site;
        _outage = outage;
        _clock = new ProcessClock(site.Clock);
        _transport = site.Network.CreateTransport(machine.EndPoint);
        Machine = machine;
        _host = Build();
    }

    public Machine Machine { get; }

    public List<string> Log { get; } = [];

    public IDistributedCache Cache => _host.Services.GetRequiredService<IDistributedCache>();

    public Messenger Messenger => _host.Services.GetRequiredService<Messenger>();

    public ReplicatedMap<string> Map => field ??= Messenger.Map<string>(MapName);

    public static ReplicatedMapOptions WithFile(string map) => new() { File = Path.Combine(SimulatedDisk.SaveFolder, map) };

    public Task StartAsync() => _host.StartAsync();

    public async Task<HealthReportEntry> CheckHealthAsync() =>
        (await _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["gossip"];

    /// <summary>Stops the host, which has no time limit of its own, and ends the process.</summary>
    public async Task StopAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
        _clock.End();
        _transport.Crash(CrashKind.ProcessLost);
    }

    private IHost Build()
    {
        bool hasMapFile = _outage.Dependency == Dependency.MapFile;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "Shop" });
        IServiceCollection services = builder.Services;
        services.AddSingleton<ILoggerFactory>(new InstanceLoggers(Record, hasBrokenProvider: false));
        services.AddSingleton<IHostLifetime>(_ => new WebServer(_clock, _ => Task.CompletedTask));
        services.AddSingleton<Disk>(new SimulatedDisk(Machine, _clock, _site.FindFiber) { Latency = () => TimeSpan.FromMilliseconds(1) });
        services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        services.AddGossip(Configure)
            .ConfigureHosting(options => options.ClusterName = "Shop")
            .ConfigureHosting(options => options.Registry = _site.Layout.HasRegistry ? SimulatedDisk.RegistryFolder : null)
            .AddMessaging(options => options.RandomSeed = _site.Random.Next(1 << 30))
            .AddMap<string>(MapName, hasMapFile ? WithFile(MapName) : null);
        services.AddGossipDistributedCache(options =>
            options.Folder = hasMapFile ? GossipDistributedCacheOptions.NoFolder : SimulatedDisk.SaveFolder);
        services.AddHealthChecks().AddGossip();
        return builder.Build();
    }

    private void Configure(GossipOptions options)
    {
        options.NodeName = $"{Machine.Name}";
        options.Transport = _transport;
        options.TimeProvider = _clock;
        options.RandomSeed = _site.Random.Next(1 << 30);
        options.Keyring = new Keyring(new byte[32]);
        options.Seeds = _site.Layout.HasRegistry ? [] : [Outage.SeedName];
        options.ResolveSeed = new SeedResolver(_outage.NameServerOf(Machine), options.AddressFamilyPreference).ResolveAsync;
        options.PeerStore = _outage.Dependency == Dependency.PeerFile ? _outage.PeerFileOf(Machine) : null;
    }

    private void Record(int id, LogLevel level, string text)
    {
        Log.Add(text);
        _site.Trace(Machine.Name, $"{level} {id}: {text}");
    }
}
