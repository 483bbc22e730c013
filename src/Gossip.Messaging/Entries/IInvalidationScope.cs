namespace Gossip.Messaging.Entries;

/// <summary>
/// Narrows what the invalidations in a cache may apply to, which is otherwise every earlier entry without a sliding expiry. Called with
/// the map locked.
/// </summary>
internal interface IInvalidationScope
{
    /// <summary>Whether <see cref="Includes"/> can be trusted. This can change at any time.</summary>
    bool IsKnown { get; }

    /// <summary>Returns whether an invalidation may apply to an entry.</summary>
    bool Includes(string key, byte[] value);

    /// <summary>
    /// Returns whether an invalidation has the expected form. If not, its writer's entries may have another form too. The answer for a
    /// value never changes.
    /// </summary>
    bool Recognizes(byte[] invalidation);
}
