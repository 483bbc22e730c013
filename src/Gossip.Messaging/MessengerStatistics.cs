namespace Gossip.Messaging;

/// <summary>What a messenger has done since its start, and what it holds.</summary>
public sealed record MessengerStatistics
{
    /// <summary>The number of messages that it has published.</summary>
    public long Published { get; init; }

    /// <summary>The number of messages that have arrived from other members.</summary>
    public long Received { get; init; }

    /// <summary>The number of messages of other members that are known to be lost on the way.</summary>
    public long Missed { get; init; }

    /// <summary>How often an unknown number of messages may have been lost (<see cref="Received{T}.IsEstimate"/>).</summary>
    public long Gaps { get; init; }

    /// <summary>The names of its maps, in the order in which they were opened, each with the number of its entries.</summary>
    public IReadOnlyList<KeyValuePair<string, int>> Maps { get; init; } = [];

    /// <summary>What each of its maps holds, in the same order.</summary>
    public IReadOnlyList<MapStatistics> MapDetails { get; init; } = [];

    /// <summary>
    /// The names of the members that keep crashing, losing their link or answering late, each with a sentence that says which. A messenger
    /// that has such trouble with most others names its own member. Renewed every five seconds.
    /// </summary>
    public IReadOnlyList<KeyValuePair<string, string>> UnstableMembers { get; init; } = [];
}
