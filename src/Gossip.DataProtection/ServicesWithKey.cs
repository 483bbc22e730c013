using Gossip.Hosting;
using Gossip.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.DataProtection;

/// <summary>
/// The services of the host, as if the cluster had only one key. A <see cref="RegistryStorage"/> takes its keys from them.
/// </summary>
internal sealed class ServicesWithKey(IServiceProvider host, byte[] key) : IKeyedServiceProvider, IOptionsMonitor<GossipOptions>
{
    public GossipOptions CurrentValue => Get(Options.DefaultName);

    public GossipOptions Get(string? name) =>
        host.GetRequiredService<IOptionsMonitor<GossipOptions>>().Get(name) with { Keyring = new Keyring(key) };

    public IDisposable? OnChange(Action<GossipOptions, string?> listener) => null;

    public object? GetService(Type serviceType) =>
        serviceType == typeof(IOptionsMonitor<GossipOptions>) ? this : host.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) => host.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) => host.GetRequiredKeyedService(serviceType, serviceKey);
}
