using Microsoft.Extensions.Caching.Memory;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// The application's <see cref="IMemoryCache"/> for a cache that sends its own notices: a removal through it stays on this instance.
/// The service exists only where other removals do not.
/// </summary>
internal interface ILocalMemoryCache : IMemoryCache;
