namespace Gossip.Caching.Hybrid;

/// <summary>
/// Remembers the tags of the entries that were read from the second level. The framework gives its local copy the tags of the reader
/// instead, so the removal of a writer's tag would miss that copy.
/// </summary>
/// <param name="drop">Drops the local copy of a key.</param>
internal sealed class TaggedCopies(Action<string> drop)
{
    /// <summary>In bytes. Beyond this, all these copies are dropped, and are read from the second level again.</summary>
    private const int MostBytes = 32 << 20;

    /// <summary>The memory that a tag of a key takes beside the two texts, in bytes.</summary>
    private const int Overhead = 128;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<string>> _keysOfTag = [];
    private long _bytes;

    public void Add(string key, byte[] entry)
    {
        foreach (string tag in EntryTags.Read(entry))
        {
            Add(key, tag);
        }
    }

    /// <summary>Call it after the framework has invalidated the tag, so that no read brings a copy back.</summary>
    public void Drop(string tag)
    {
        lock (_gate)
        {
            _keysOfTag.Remove(tag, out HashSet<string>? keys);
            foreach (string key in keys ?? [])
            {
                _bytes -= SizeOf(key, tag);
                drop(key);
            }
        }
    }

    private static long SizeOf(string key, string tag) => Overhead + ((long)(key.Length + tag.Length) * sizeof(char));

    private void Add(string key, string tag)
    {
        lock (_gate)
        {
            if (_bytes > MostBytes)
            {
                Array.ForEach([.. _keysOfTag.Keys], Drop);
            }

            _keysOfTag.TryAdd(tag, []);
            if (_keysOfTag[tag].Add(key))
            {
                _bytes += SizeOf(key, tag);
            }
        }
    }
}
