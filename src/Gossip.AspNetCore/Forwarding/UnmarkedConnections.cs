using Gossip.Messaging;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Gossip.AspNetCore.Forwarding;

/// <summary>
/// The instances of SignalR clients that negotiate version 0. Their token is their public id, which must stay the one that the hub knows. So it gets no
/// mark, and a map has the marked form.
/// </summary>
internal sealed class UnmarkedConnections(Messenger messenger)
{
    /// <summary>SignalR's ids are 16 bytes in Base64.</summary>
    private const int IdLength = 22;

    /// <summary>The oldest clients send no pings, so a connection can be without requests for long.</summary>
    private static readonly MapExpiry Expiry = new() { Sliding = TimeSpan.FromDays(1) };

    private ReplicatedMap<string>? _map;

    public void Open() => _map = messenger.Map<string>(
        "gossip: connections", new ReplicatedMapOptions { Scope = MessageScope.Application, MaximumMemory = 16 << 20, AffectsReadiness = false });

    /// <summary>Completes when the other instances know that this one has the connection.</summary>
    public async Task AddAsync(string id, CancellationToken cancellationToken)
    {
        await _map!.SetExpiringAsync(id, InstanceMark.Of(messenger.InstanceId) + id, Expiry, cancellationToken);
        try
        {
            await messenger.FlushAsync(cancellationToken);
        }
        catch (FlushFailedException)
        {
            return; // an instance that is out of reach could not pass requests on either
        }
    }

    /// <summary>Returns the instance of the connection that a request names, if it does.</summary>
    public ulong? Find(HttpRequest request)
    {
        foreach (QueryStringEnumerable.EncodedNameValuePair pair in new QueryStringEnumerable(request.QueryString.Value))
        {
            if (pair.EncodedValue.Length == IdLength && pair.EncodedName.Span is "id")
            {
                return InstanceMark.Read(_map?.Read(pair.EncodedValue.ToString()).Value);
            }
        }

        return null;
    }
}
