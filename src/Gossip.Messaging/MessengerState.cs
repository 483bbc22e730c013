namespace Gossip.Messaging;

/// <summary>Where a messenger is in its life. Its topics, requests, maps and shards follow it.</summary>
public enum MessengerState
{
    /// <summary>It looks for other members, links with them, and loads what they share. Calls that need the others wait.</summary>
    Starting,

    /// <summary>It is linked with the members that it found, and has loaded what they share. Or it found none.</summary>
    Ready,

    /// <summary>Its node has left the cluster, or it is being disposed. It takes no more shards, and is an ordinary peer otherwise.</summary>
    Draining,

    /// <summary>It is disposed, or its node has shut down.</summary>
    Stopped,
}
