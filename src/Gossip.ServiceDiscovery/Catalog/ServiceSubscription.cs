using Microsoft.Extensions.Primitives;

namespace Gossip.ServiceDiscovery.Catalog;

/// <summary>A subscription to a service: returns its current endpoints, and a token that fires when they change.</summary>
internal sealed class ServiceSubscription(ServiceCatalog catalog, string service) : IDisposable
{
    private ChangeSignal _changed = new();

    /// <summary>The service's name.</summary>
    public string Service { get; } = service;

    /// <summary>Returns the endpoints that offer the service now.</summary>
    /// <param name="changed">A token that fires when the endpoints change. It is taken before the endpoints are read, so no change is missed.</param>
    public ServiceLocation[] Look(out IChangeToken changed)
    {
        changed = Volatile.Read(ref _changed);
        return catalog.Find(Service);
    }

    /// <summary>Reports that the endpoints have changed.</summary>
    public void Notify() => Interlocked.Exchange(ref _changed, new ChangeSignal()).Raise();

    /// <summary>
    /// Fires the token a last time. The framework ends a subscription that was not read for 10 seconds, while YARP still waits for its token.
    /// </summary>
    public void Dispose()
    {
        catalog.Unsubscribe(this);
        Notify();
    }
}
