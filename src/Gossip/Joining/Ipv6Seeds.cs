using System.Net;
using System.Net.Sockets;
using Gossip.Addresses;
using Gossip.Transports;

namespace Gossip.Joining;

/// <summary>
/// Makes a node with the default <see cref="GossipOptions.BindEndPoints"/>, which are IPv4, reachable in a network that has only IPv6. It then listens
/// on one more address, and not on all: another interface may be public.
/// </summary>
internal static class Ipv6Seeds
{
    /// <summary>Returns a resolver that, at the first seed with only IPv6 addresses, also listens on the address from which that seed is reached.</summary>
    public static ResolveSeed ListenTowards(ResolveSeed resolve, SocketTransport transport) => async (seed, cancellationToken) =>
    {
        ResolvedSeed resolved = await resolve(seed, cancellationToken);
        IPEndPoint[] targets = [.. resolved.Targets.Select(target => target.Address.EndPoint)];
        if (transport.LocalEndPoints is [{ } bound]
            && targets.All(target => target.AddressFamily == AddressFamily.InterNetworkV6)
            && SourceTowards(targets) is { } source)
        {
            transport.ListenAlso(new IPEndPoint(source, bound.Port));
        }

        return resolved;
    };

    private static IPAddress? SourceTowards(IPEndPoint[] targets) =>
        targets.Select(SystemMachine.Instance.SourceTowards).OfType<IPAddress>().FirstOrDefault(AddressRule.IsReachableFromElsewhere);
}
