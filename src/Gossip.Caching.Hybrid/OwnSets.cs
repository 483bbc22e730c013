using System.Runtime.CompilerServices;
using Gossip.Caching.Notices;
using Microsoft.Extensions.Caching.Memory;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// Lets a set of this instance hold against the reads that overlap it. Unlike after a removal, the local entry is dropped only if a read
/// has copied the key from the second level meanwhile: the new value may be nowhere else.
/// </summary>
internal sealed class OwnSets(IMemoryCache local, Invalidations invalidations)
{
    private readonly Invalidations _copies = new(FrameworkCheck.AllTags);
    private readonly AsyncLocal<StrongBox<string?>> _loading = new();

    /// <summary>The number of entries that were copied from the second level so far. A call reads it before it begins.</summary>
    public long Copies => _copies.Count;

    public void Copied(string key) => _copies.AddKey(key);

    /// <summary>Says that the calling async method runs the factory of a key. Empty the result when that has ended.</summary>
    public StrongBox<string?> EnterFactory(string key) => _loading.Value = new StrongBox<string?>(key);

    /// <summary>Outdates the running reads of a key. But the result of a factory is newer than what that factory sets.</summary>
    public void Record(string key)
    {
        if (_loading.Value?.Value != key)
        {
            invalidations.AddSet(key);
        }
    }

    /// <summary>Called at the end of a set, and of each read that has overlapped one.</summary>
    public void DropIfCopiedSince(long copies, string key)
    {
        if (_copies.AnySince(copies, key, tags: null))
        {
            local.Remove(key);
        }
    }
}
