using System.Diagnostics.CodeAnalysis;
using Gossip.ServiceDiscovery.Catalog;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery.Resolution;

/// <summary>Creates providers for all queries whose service name is valid in a cluster.</summary>
internal sealed class GossipEndpointProviderFactory(
    ServiceCatalog catalog, GossipServiceDiscoveryOptions options, ServiceDiscoveryOptions framework) : IServiceEndpointProviderFactory
{
    /// <inheritdoc />
    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        string service = query.ServiceName.ToLowerInvariant();
        provider = ServiceRecord.IsName(service) ? new GossipEndpointProvider(catalog.Subscribe(service), query, options, framework) : null;
        return provider is not null;
    }
}
