using System.Net;
using System.Net.Sockets;
using Gossip.Transports;

namespace Gossip.Joining;

/// <summary>Resolves the host name that a node advertises.</summary>
internal static class AdvertisedHost
{
    /// <summary>Returns whether a host can be advertised: a name or an address, without a port of its own.</summary>
    public static bool IsValid(DnsEndPoint endPoint) =>
        SeedAddress.TryParse(endPoint.Host, endPoint.Port, out SeedAddress? host) && host is { NodeName: "", IsService: false } && host.Port == endPoint.Port;

    /// <summary>Resolves <see cref="GossipOptions.AdvertiseEndPoint"/>, which must be valid. The port of the result is 0 if none was given.</summary>
    /// <exception cref="TransportException">The host has no address. The message gives the reason.</exception>
    public static async Task<IPEndPoint> ResolveAsync(
        DnsEndPoint host,
        ResolveSeed resolve,
        IReadOnlyList<IPEndPoint> bound,
        CancellationToken cancellationToken)
    {
        try
        {
            ResolvedSeed resolved = await resolve(SeedAddress.Parse(host.Host, host.Port), cancellationToken);
            return Choose(resolved.Targets, bound);
        }
        catch (TransportException exception)
        {
            throw new TransportException($"Cannot advertise '{host.Host}': {exception.Message}", exception);
        }
    }

    /// <summary>Returns whether a host has led to loopback without saying so, as a machine's own name does on Debian.</summary>
    public static bool IsUnexpectedLoopback(string host, IPAddress resolved)
    {
        string[] labels = host.TrimEnd('.').Split('.');
        bool isLocalhost = IsLocalhost(labels[0]) || IsLocalhost(labels[^1]);
        return IPAddress.IsLoopback(resolved) && !isLocalhost && !IPAddress.TryParse(host, out _);
    }

    /// <summary>Red Hat's systems also have localhost4 and localhost6.</summary>
    private static bool IsLocalhost(string label) => label.TrimEnd('4', '6').Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns the first address of a family that this node listens on. Loopback comes last: many machines resolve their own name to it,
    /// but it does not lead other nodes here.
    /// </summary>
    private static IPEndPoint Choose(IReadOnlyList<SeedTarget> targets, IReadOnlyList<IPEndPoint> bound) => targets
        .OrderBy(target => !bound.Any(endPoint => Serves(endPoint, target.Address.EndPoint.AddressFamily)))
        .ThenBy(target => IPAddress.IsLoopback(target.Address.EndPoint.Address))
        .ThenBy(target => target.Stage)
        .First().Address.EndPoint;

    /// <summary>Returns whether a bound endpoint serves an address family. IPv6 any serves both.</summary>
    private static bool Serves(IPEndPoint bound, AddressFamily family) =>
        NetworkAddresses.Canonical(bound).AddressFamily == family || bound.Address.Equals(IPAddress.IPv6Any);
}
