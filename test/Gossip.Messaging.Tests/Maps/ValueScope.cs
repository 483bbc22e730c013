using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>Keys that begin with "tag" invalidate those that begin with "value". A record that contains '?' is not recognized.</summary>
internal sealed class ValueScope : IInvalidationScope
{
    public bool IsKnown { get; set; } = true;

    public static ReplicatedMapOptions Cache(long limit, ValueScope? scope) =>
        new ReplicatedMapOptions { ConfirmWrites = true, MaximumMemory = limit, InvalidationScope = scope }
            .EvictAsCache((key, _) => key.StartsWith("tag", StringComparison.Ordinal));

    public bool Includes(string key, byte[] value) => key.StartsWith("value", StringComparison.Ordinal);

    public bool Recognizes(byte[] invalidation) => !invalidation.Contains((byte)'?');
}
