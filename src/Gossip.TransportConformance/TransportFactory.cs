using System.Net;
using Gossip.Transports;

namespace Gossip.TransportConformance;

/// <summary>
/// Creates the transports for the checks. Derive from this class to check your own transport. Only <see cref="Create"/> is required.
/// </summary>
/// <remarks>
/// The checks expect a network as good as a loopback interface. An occasional lost packet is sent again, but a network that is slow or
/// loses many packets makes checks fail. A factory can be used for any number of checks, one after the other or concurrently.
/// </remarks>
public abstract class TransportFactory
{
    /// <summary>
    /// How long a check waits for any result before it fails. The default is 1 minute. Successful checks do not wait, so this only
    /// affects how soon a check fails.
    /// </summary>
    public virtual TimeSpan Patience => TimeSpan.FromMinutes(1);

    /// <summary>The time provider for the timestamps of packets. The default is the system's.</summary>
    public virtual TimeProvider TimeProvider => TimeProvider.System;

    /// <summary>
    /// The largest packet that the transport supports, in bytes. The default is 65,507, as for UDP over IPv4. At least 1,400, at most 65,535.
    /// </summary>
    public virtual int LargestPacket => 65_507;

    /// <summary>
    /// Maximum number of packets that the transport keeps for a reader that does not read. The default is 8,192. The check sends four
    /// times as many, and fails if more than this are kept.
    /// </summary>
    public virtual int MostPacketsKept => 8_192;

    /// <summary>
    /// Maximum number of connections that the transport keeps for a reader that accepts none. The default is 1,024. The check opens twice
    /// as many, and fails if more than this are kept.
    /// </summary>
    public virtual int MostConnectionsKept => 1024;

    /// <summary>
    /// An address that neither accepts nor refuses connections, such as a host behind a firewall. The default is
    /// <see langword="null"/>: the checks that need such an address do not apply, so nothing about lost machines is checked.
    /// The checks send connection attempts and a few hundred packets to it.
    /// </summary>
    public virtual NodeAddress? SilentAddress => null;

    /// <summary>
    /// Creates a transport with its own address. It must not be started. All transports of a factory must be able to reach each other.
    /// </summary>
    /// <returns>The transport. The check disposes it.</returns>
    public abstract ITransport Create();

    /// <summary>
    /// Creates a transport that will listen on the same endpoints as an earlier one. It must not be started. The default is
    /// <see langword="null"/>: the checks that need such a transport do not apply.
    /// </summary>
    /// <param name="localEndPoints">The <see cref="ITransport.LocalEndPoints"/> of the earlier transport, with its actual ports.</param>
    /// <returns>The transport. The check disposes it.</returns>
    public virtual ITransport? TryCreateAt(IReadOnlyList<IPEndPoint> localEndPoints) => null;
}
