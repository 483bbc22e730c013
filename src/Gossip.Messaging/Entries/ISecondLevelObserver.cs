namespace Gossip.Messaging.Entries;

/// <summary>
/// The service through which Gossip's package for <c>HybridCache</c> tells the distributed cache (its second level) how to recognize the
/// values of <c>HybridCache</c>. Only those can be invalidated by a removed tag: see <see cref="IInvalidationScope"/>. The
/// interface is here because neither package references the other.
/// </summary>
internal interface ISecondLevelObserver
{
    /// <summary>
    /// Reports which distributed cache a <c>HybridCache</c> uses as its second level, and how to recognize the values that it writes
    /// there.
    /// </summary>
    /// <param name="level">The distributed cache that the <c>HybridCache</c> has been given.</param>
    /// <param name="isValue">Tells by its first bytes whether an entry may be such a value.</param>
    void Observe(object level, Func<byte[], bool> isValue);
}
