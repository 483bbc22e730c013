namespace Gossip.Messaging.Entries;

/// <summary>
/// Tells a cache which entries its invalidation records (of removed tags) may apply to. Those entries must be evicted before such a
/// record is. Without a scope, that means every earlier entry without a sliding expiry. Called with the map locked.
/// </summary>
internal interface IInvalidationScope
{
    /// <summary>
    /// Whether <see cref="Includes"/> can reliably tell which entries an invalidation record may apply to. It cannot if, for
    /// example, a decorator may encrypt the values. This can change at any time.
    /// </summary>
    bool IsKnown { get; }

    /// <summary>
    /// Returns whether an invalidation record, such as that of a removed tag, may apply to the cache entry with this key and value.
    /// </summary>
    bool Includes(string key, byte[] value);

    /// <summary>
    /// Returns whether the value of an invalidation record has the expected format. If not, its writer may also store values in a format
    /// that <see cref="Includes"/> does not detect. The answer for a given value never changes.
    /// </summary>
    bool Recognizes(byte[] invalidation);
}
