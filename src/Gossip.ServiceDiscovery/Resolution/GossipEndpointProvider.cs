using System.Net;
using Gossip.ServiceDiscovery.Catalog;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery.Resolution;

/// <summary>
/// Resolves a service to the live members that offer it. If there are several schemes (<c>https+http://orders</c>), the first one that any
/// member offers and the framework's options allow is used. Suspected members are left out, unless there are no others.
/// </summary>
internal sealed class GossipEndpointProvider(
    ServiceSubscription subscription, ServiceEndpointQuery query, GossipServiceDiscoveryOptions options, ServiceDiscoveryOptions framework)
    : IServiceEndpointProvider, IHostNameFeature
{
    /// <inheritdoc />
    public string HostName => query.ServiceName;

    /// <inheritdoc />
    public ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ServiceLocation[] locations = subscription.Look(out var changed);
        endpoints.AddChangeToken(changed);
        if (endpoints.Endpoints.Count == 0)
        {
            ServiceLocation[] chosen = [.. Choose(locations)];
            bool areAllSuspect = Array.TrueForAll(chosen, location => location.IsSuspect);
            foreach (ServiceLocation location in chosen.Where(location => areAllSuspect || !location.IsSuspect))
            {
                endpoints.Endpoints.Add(EndpointOf(location));
            }
        }

        return ValueTask.CompletedTask;
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync()
    {
        subscription.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc />
    public override string ToString() => "Gossip";

    private IEnumerable<ServiceLocation> Choose(ServiceLocation[] locations)
    {
        string name = query.EndpointName?.ToLowerInvariant() ?? "";
        ServiceLocation[] named = [.. locations.Where(location => string.Equals(location.Name, name, StringComparison.Ordinal))];
        return query.IncludedSchemes.Count == 0
            ? named
            : query.IncludedSchemes.Where(IsAllowed)
                .Select(scheme => named.Where(location => string.Equals(location.Scheme, scheme, StringComparison.OrdinalIgnoreCase)))
                .FirstOrDefault(offered => offered.Any()) ?? [];
    }

    /// <summary>The framework defines its list for addresses with several schemes.</summary>
    private bool IsAllowed(string scheme) =>
        framework.AllowAllSchemes
        || query.IncludedSchemes.Count == 1
        || framework.AllowedSchemes.Contains(scheme, StringComparer.OrdinalIgnoreCase);

    private ServiceEndpoint EndpointOf(ServiceLocation location)
    {
        // If the query contains schemes, the endpoint includes the chosen one.
        ServiceEndpoint endpoint = ServiceEndpoint.Create(query.IncludedSchemes.Count == 0
            ? new IPEndPoint(location.EndPoint.Address, location.EndPoint.Port)
            : new UriEndPoint(new Uri($"{location.Scheme}://{location.EndPoint}")));
        endpoint.Features.Set<IServiceEndpointProvider>(this);
        if (options.ShouldApplyHostNameMetadata(endpoint))
        {
            endpoint.Features.Set<IHostNameFeature>(this);
        }

        return endpoint;
    }
}
