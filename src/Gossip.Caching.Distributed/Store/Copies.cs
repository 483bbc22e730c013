using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Store;

/// <summary>A value in memory.</summary>
/// <param name="Write">Identifies the write that has made it.</param>
/// <param name="Value">The value.</param>
/// <param name="SealedUnder">The epoch under which the store was known to have this value; <see langword="null"/> if it never was.</param>
internal readonly record struct Copy(Guid Write, ReadOnlyMemory<byte> Value, Guid? SealedUnder);

/// <summary>
/// The copies of the store's entries, in a map with confirmed writes. Each has two entries: the value with the id of its write, and a seal
/// with that id and an epoch. A seal that comes late, or wins over a newer one, therefore only makes a read go to the store. Removing a
/// copy is always safe.
/// </summary>
internal sealed class Copies(Messenger messenger, GossipDistributedCacheOptions settings, TimeProvider time)
{
    public const string MapName = "IDistributedCache: copies";

    /// <summary>A copy expires this much before its entry, so the store still has an entry when its renewal arrives.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    private const int IdLength = 16;

    /// <summary>A seal that expires before its value is made again by the next comparison.</summary>
    private static readonly MapExpiry SealExpiry = new() { Sliding = TimeSpan.FromHours(1) };

    private readonly ReplicatedMap<ReadOnlyMemory<byte>> _map = messenger.Map<ReadOnlyMemory<byte>>(MapName, new ReplicatedMapOptions
    {
        Scope = MessageScope.Application,
        ConfirmWrites = true,
        CatchUpTimeout = TimeSpan.FromMilliseconds(250),
        MaximumMemory = settings.MaximumMemory,
        AffectsReadiness = false,
    });

    private readonly long _longest = Math.Min(LargeValue.PartLength, settings.MaximumValueLength);

    /// <summary>Whether this instance has every change of the copies.</summary>
    public bool IsSure => !_map.IsBehind;

    public Copy? Find(string key)
    {
        if (!_map.TryGetValue(ValueKey(key), out ReadOnlyMemory<byte> value) || value.Length < IdLength)
        {
            return null;
        }

        bool isSealed = _map.TryGetValue(SealKey(key), out ReadOnlyMemory<byte> seal) && seal.Length == 2 * IdLength && seal.Span.StartsWith(value.Span[..IdLength]);
        return new Copy(new Guid(value.Span[..IdLength]), value[IdLength..], isSealed ? new Guid(seal.Span[IdLength..]) : null);
    }

    /// <summary>Renews the sliding expiry.</summary>
    public void Touch(string key)
    {
        _map.Touch(ValueKey(key));
        _map.Touch(SealKey(key));
    }

    /// <summary>Replaces the copy on all instances with one that has no seal. A value that is large, or whose expiry is near or unknown, removes it.</summary>
    /// <returns>Whether all instances that are sure have the change.</returns>
    public ValueTask<bool> TryReplaceAsync(string key, Guid write, byte[] value, DistributedCacheEntryOptions options) =>
        value.Length <= _longest && ExpiryOf(options) is { } expiry
            ? TryAsync(() => _map.SetExpiringAsync(ValueKey(key), (byte[])[.. write.ToByteArray(), .. value], expiry))
            : TryRemoveAsync(key);

    /// <inheritdoc cref="TryReplaceAsync" path="/returns"/>
    public ValueTask<bool> TryRemoveAsync(string key) => TryAsync(async () => await _map.RemoveAsync(ValueKey(key)).ConfigureAwait(false));

    /// <inheritdoc cref="TryReplaceAsync" path="/returns"/>
    public ValueTask<bool> TrySealAsync(string key, Guid write, Guid epoch) =>
        TryAsync(() => _map.SetExpiringAsync(SealKey(key), (byte[])[.. write.ToByteArray(), .. epoch.ToByteArray()], SealExpiry));

    private static string ValueKey(string key) => StoredKeys.Of($"={key}");

    private static string SealKey(string key) => StoredKeys.Of($"#{key}");

    /// <summary>Stores differ in what they do without an expiry, and in which of two absolute ones they prefer.</summary>
    private MapExpiry? ExpiryOf(DistributedCacheEntryOptions options)
    {
        TimeSpan? left = options.AbsoluteExpiration - time.GetUtcNow();
        TimeSpan? after = (options.AbsoluteExpirationRelativeToNow < left ? options.AbsoluteExpirationRelativeToNow : left ?? options.AbsoluteExpirationRelativeToNow) - Margin;
        TimeSpan? sliding = options.SlidingExpiration - Margin;
        return (after ?? sliding) is null || after <= TimeSpan.Zero || sliding <= TimeSpan.Zero ? null : new MapExpiry { After = after, Sliding = sliding };
    }

    private async ValueTask<bool> TryAsync(Func<ValueTask> change)
    {
        if (!IsSure)
        {
            return false;
        }

        try
        {
            await change().ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is MapBehindException or ObjectDisposedException)
        {
            return false; // the map logs why it is behind
        }
    }
}
