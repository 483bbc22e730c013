namespace Gossip.Messaging.Entries;

/// <summary>
/// The service through which the package for <c>HybridCache</c> tells the distributed cache its <see cref="IInvalidationScope"/>.
/// Neither package references the other.
/// </summary>
internal interface ISecondLevelObserver
{
    /// <summary>Notes where a <c>HybridCache</c> writes its values.</summary>
    /// <param name="level">The distributed cache that it has taken.</param>
    /// <param name="isValue">Tells by its first bytes whether an entry may be such a value.</param>
    void Observe(object level, Func<byte[], bool> isValue);
}
