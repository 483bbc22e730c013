using Gossip.Caching.Notices;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// The topics of one cache. Each notice has the name of a key or tag. Every change is announced on <see cref="Keys"/> or
/// <see cref="Tags"/>, which all versions follow. A notice on another topic comes before that one, and says more about the change.
/// </summary>
/// <param name="serviceKey">The key of a keyed cache. Caches whose keys have the same text are connected.</param>
internal sealed class CacheTopics(object? serviceKey)
{
    public string Keys { get; } = Name("keys", serviceKey);

    public string Tags { get; } = Name("tags", serviceKey);

    /// <summary>The change of a key has not reached a second level. Only instances with one follow this.</summary>
    public string LocalKeys { get; } = Name("local-keys", serviceKey);

    /// <summary>The same for a tag.</summary>
    public string LocalTags { get; } = Name("local-tags", serviceKey);

    /// <summary>The change of a key is a set that has followed a miss.</summary>
    public string Fills { get; } = Name("fills", serviceKey);

    private static string Name(string kind, object? serviceKey)
    {
        string suffix = serviceKey is null ? "" : FormattableString.Invariant($"/{serviceKey}");
        return Notice.TopicFor($"Microsoft.Extensions.Caching.Hybrid/{kind}{suffix}");
    }
}
