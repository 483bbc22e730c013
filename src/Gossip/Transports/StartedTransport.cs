using System.Net;

namespace Gossip.Transports;

/// <summary>Finds the mistakes of an application's own transport that show as soon as it has started.</summary>
internal static class StartedTransport
{
    /// <param name="transport">The transport, which has started.</param>
    /// <param name="advertise">The endpoint that the node is told to advertise, if any.</param>
    /// <exception cref="TransportException">The node cannot run on the transport.</exception>
    public static void ThrowIfUnusable(ITransport transport, EndPoint? advertise)
    {
        if (transport.Packets is null || transport.Connections is null)
        {
            string property = transport.Packets is null ? nameof(ITransport.Packets) : nameof(ITransport.Connections);
            throw new TransportException(
                $"The {property} of the transport {transport.GetType().Name} are null after its start. Return the reader of a channel.");
        }

        bool hasPort = advertise is IPEndPoint { Port: > 0 } or DnsEndPoint { Port: > 0 };
        if (FindFault(transport.LocalEndPoints, hasPort) is { } fault)
        {
            throw new TransportException(
                $"The {nameof(ITransport.LocalEndPoints)} of the transport {transport.GetType().Name} {fault} after its start. "
                + "Return the endpoints that it listens on, with their real ports.");
        }
    }

    private static string? FindFault(IReadOnlyList<IPEndPoint?>? endPoints, bool advertisesPort) => endPoints switch
    {
        null => "are null",
        _ when endPoints.Any(endPoint => endPoint is null) => "contain null",
        _ when advertisesPort => null,
        [] => "are empty",
        _ when endPoints.All(endPoint => endPoint!.Port == 0) => "have the port 0",
        _ => null,
    };
}
