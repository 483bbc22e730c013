using System.Net;
using Gossip.Members;
using Gossip.Transports;

namespace Gossip.UserMessages.Direct;

/// <summary>Finds the member that sends a message over a connection, whose own port is temporary.</summary>
internal static class StreamSenders
{
    /// <summary>Returns the hash that stands for a name in the header of a message.</summary>
    public static uint HashOf(string name) => (uint)WatchRings.PlacesOf(name);

    /// <summary>Returns the address of the only live member that fits the hash, and otherwise the source of the connection.</summary>
    public static IPEndPoint Find(MemberSnapshot members, StreamConnection connection, uint? hash)
    {
        string? certified = (connection.Stream as ICertifiedStream)?.PeerName;
        Member[] named = [.. members.Where(member => HashOf(member.Name) == hash && (certified is null || certified == member.Name))];
        return named is [Member sender] ? sender.ListedEndPoint : connection.Source;
    }
}
