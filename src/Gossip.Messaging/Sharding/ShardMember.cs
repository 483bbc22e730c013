using System.Collections;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Sharding;

/// <summary>The part that a member takes in a group of shards, as it says itself.</summary>
/// <param name="name">The name of the member.</param>
/// <param name="count">The number of shards, as this member counts them.</param>
/// <param name="connection">The link to the member, or <see langword="null"/> for this node.</param>
internal sealed class ShardMember(string name, int count, Connection? connection)
{
    public string Name { get; } = name;

    public int Count { get; } = count;

    public Connection? Connection { get; } = connection;

    /// <summary>Whether it works on shards, so that others hand it some.</summary>
    public bool TakesPart { get; set; }

    /// <summary>The shards that no other member may begin with.</summary>
    public BitArray Held { get; set; } = new(count);
}
