namespace Gossip.Messaging;

/// <summary>The members that share a topic, a request or a map.</summary>
public enum MessageScope
{
    /// <summary>All members of the cluster.</summary>
    Cluster,

    /// <summary>
    /// The members with the same <see cref="MessengerOptions.Application"/>, and those of a version that cannot name one. This prevents accidents. It
    /// is no protection: every holder of the cluster's key is trusted.
    /// </summary>
    Application,
}
