using System.Buffers.Binary;
using Gossip.Messaging.Entries;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Caching.Distributed;

/// <summary>
/// Tells which entries the record of a removed tag may apply to: the values of <c>HybridCache</c>. A decorator can encrypt or compress
/// them, so their bytes show that only if <c>HybridCache</c> is seen to take Gossip's cache itself.
/// </summary>
/// <param name="services">The registrations of the application.</param>
internal sealed class RemovedTagScope(IServiceCollection services) : IInvalidationScope, ISecondLevelObserver
{
    /// <summary>A record is a time in ticks. Few other bytes give one between these two.</summary>
    private static readonly long Earliest = DateTime.UnixEpoch.Ticks;
    private static readonly long Latest = DateTime.UnixEpoch.AddYears(200).Ticks;

    private volatile bool _mayBeWrapped = services.Any(IsKeyedCache);
    private volatile Func<byte[], bool>? _isValue;

    public bool IsKnown => _isValue is not null && !_mayBeWrapped;

    public void Observe(object level, Func<byte[], bool> isValue)
    {
        if (level is IUnwrappedCache)
        {
            _isValue = isValue;
        }
        else
        {
            _mayBeWrapped = true;
        }
    }

    /// <summary>A large value is a miss without its first part. <see cref="PartSweeper"/> then removes the others.</summary>
    public bool Includes(string key, byte[] value) => _isValue!(value) && !LargeValue.IsLaterPart(key);

    /// <summary>A changed record shows that another instance has a decorator, or had one.</summary>
    public bool Recognizes(byte[] invalidation)
    {
        long time = invalidation.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(invalidation) : 0;
        return time >= Earliest && time <= Latest;
    }

    /// <summary>It may wrap Gossip's cache for a <c>HybridCache</c> that is not observed. The backing store cannot.</summary>
    private static bool IsKeyedCache(ServiceDescriptor service) =>
        service.ServiceType == typeof(IDistributedCache) && service.IsKeyedService && !typeof(CacheParts).Equals(service.ServiceKey);
}
