using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;

namespace Gossip.Caching.Distributed;

/// <summary>What the parts of one cache have in common.</summary>
internal sealed record CacheContext(Messenger Messenger, GossipDistributedCacheOptions Settings, TimeProvider Time, StoreLog Log)
{
    /// <summary>Identifies the application among others with the same folder or store.</summary>
    public required string ApplicationId { get; init; }

    /// <summary>The tags of every metric.</summary>
    public required KeyValuePair<string, object?>[] MetricTags { get; init; }
}
