using System.Net;
using Gossip.Members;
using Gossip.Transports;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Works out which member sent a message over an inbound connection. The connection's source address does not tell, because its port is
/// ephemeral.
/// </summary>
internal static class StreamSenders
{
    /// <summary>Returns the 32-bit hash of a member's name, by which the header of a message identifies its sender.</summary>
    public static uint HashOf(string name) => (uint)WatchRings.PlacesOf(name);

    /// <summary>
    /// Returns the listed address of the member that sent a message: the only live one whose name has the header's hash, and matches the
    /// connection's certificate if it has one. Without exactly one such member, returns the connection's source address.
    /// </summary>
    public static IPEndPoint Find(MemberSnapshot members, StreamConnection connection, uint? hash)
    {
        string? certified = (connection.Stream as ICertifiedStream)?.PeerName;
        Member[] named = [.. members.Where(member => HashOf(member.Name) == hash && (certified is null || certified == member.Name))];
        return named is [Member sender] ? sender.ListedEndPoint : connection.Source;
    }
}
