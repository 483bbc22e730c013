using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed;

/// <summary>Gossip's cache as an application gets it without a decorator. Values reach the map byte for byte.</summary>
internal interface IUnwrappedCache : IBufferDistributedCache;
