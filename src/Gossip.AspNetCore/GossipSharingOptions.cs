namespace Gossip.AspNetCore;

/// <summary>
/// The parts that <c>builder.AddGossip()</c> shares. All but <see cref="MemoryCache"/> are on by default.
/// Switching one off does not undo a call that adds it explicitly.
/// </summary>
public sealed class GossipSharingOptions
{
    /// <summary>Whether the keys of data protection are shared, unless the application stores them itself.</summary>
    public bool LoginKeys { get; set; } = true;

    /// <summary>Whether a shared cache takes the place of the in-memory <c>IDistributedCache</c>, which holds sessions.</summary>
    public bool Sessions { get; set; } = true;

    /// <summary>Whether hubs reach the clients of all instances, unless the application has a backplane.</summary>
    public bool SignalR { get; set; } = true;

    /// <summary>
    /// Whether a request is passed on to the instance that has its SignalR connection, its Blazor circuit, or the session that it names. If it is off,
    /// those need sticky sessions, and Blazor pages do not move to another instance.
    /// </summary>
    public bool Connections { get; set; } = true;

    /// <summary>
    /// Whether what is set or removed in the framework's <c>HybridCache</c> leaves the memory of the other instances. If it is off, values
    /// are still shared through the <c>IDistributedCache</c>, which is that cache's second level. To keep an entry local, give it
    /// the flag <c>DisableDistributedCache</c>.
    /// </summary>
    /// <remarks>Its keys are those of <c>IDistributedCache</c>, so use no key for both, and one type for each key.</remarks>
    public bool HybridCache { get; set; } = true;

    /// <summary>
    /// Whether <c>IMemoryCache.Remove</c> holds on all instances. Values and sets stay local. It is off by default, because the crash of
    /// another instance then empties the cache, except for entries with the priority <c>NeverRemove</c>.
    /// </summary>
    public bool MemoryCache { get; set; }

    /// <summary>Whether evictions from the in-memory output cache reach all instances.</summary>
    public bool OutputCache { get; set; } = true;

    /// <summary>Whether an application with rate limits gets what Gossip's limiters need. If it is off, its <c>GlobalLimiter</c> is not wrapped either.</summary>
    public bool RateLimits { get; set; } = true;
}
