using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Caching.Tests;

/// <summary>Instances of a service that have a FusionCache with one kind of backplane.</summary>
internal abstract class FusionInstances : IAsyncDisposable
{
    /// <summary>Longer than a test waits, so that an entry that expires does not pass for one that was removed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    public static async Task<FusionInstances> CreateAsync(string backplane) =>
        backplane == "Redis" ? new OverRedis(await RedisServer.StartAsync()) : new OverGossip();

    /// <summary>Starts an instance.</summary>
    /// <param name="configure">Adds to the configuration of the cache.</param>
    /// <returns>Its cache, which listens to the others.</returns>
    public Task<IFusionCache> StartAsync(Action<IFusionCacheBuilder>? configure = null) => StartAsync("shop", configure ?? (_ => { }));

    /// <inheritdoc cref="StartAsync(Action{IFusionCacheBuilder})"/>
    /// <param name="name">The name of the cache.</param>
    /// <param name="configure">Adds to the configuration of the cache.</param>
    public abstract Task<IFusionCache> StartAsync(string name, Action<IFusionCacheBuilder> configure);

    /// <inheritdoc />
    public abstract ValueTask DisposeAsync();

    protected static IFusionCacheBuilder Add(IServiceCollection services, string name, Action<IFusionCacheBuilder> configure)
    {
        IFusionCacheBuilder builder = services.AddFusionCache(name)
            .WithOptions(options => options.WaitForInitialBackplaneSubscribe = true)
            .WithDefaultEntryOptions(options => options.Duration = Lifetime);
        configure(builder);
        return builder;
    }

    protected static IFusionCache Cache(IServiceProvider services, string name) => services.GetRequiredService<IFusionCacheProvider>().GetCache(name);

    private sealed class OverGossip : FusionInstances
    {
        private readonly GossipHosts _hosts = new();

        public override async Task<IFusionCache> StartAsync(string name, Action<IFusionCacheBuilder> configure) =>
            Cache((await _hosts.StartAsync(services => Add(services, name, configure).WithGossipBackplane())).Services, name);

        public override ValueTask DisposeAsync() => _hosts.DisposeAsync();
    }

    private sealed class OverRedis(RedisServer server) : FusionInstances
    {
        private readonly List<ServiceProvider> _instances = [];

        public override async Task<IFusionCache> StartAsync(string name, Action<IFusionCacheBuilder> configure)
        {
            var services = new ServiceCollection();
            Add(services, name, configure).WithStackExchangeRedisBackplane(options =>
                options.ConnectionMultiplexerFactory = async () => (IConnectionMultiplexer)await server.ConnectAsync());
            _instances.Add(services.BuildServiceProvider());
            return await Task.FromResult(Cache(_instances[^1], name));
        }

        public override async ValueTask DisposeAsync()
        {
            foreach (ServiceProvider instance in _instances)
            {
                await instance.DisposeAsync();
            }

            await server.DisposeAsync();
        }
    }
}
