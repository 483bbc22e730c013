using System.Collections.Concurrent;
using System.Text.Json;
using Gossip;

namespace KeyValue;

internal sealed record Entry(string Key, string Value, long Version, string Writer);

internal sealed class Store : IStateExchange
{
    private readonly ConcurrentDictionary<string, Entry> _entries = new();

    public string? Get(string key) => _entries.GetValueOrDefault(key)?.Value;

    // Returns the change, for the other members.
    public byte[] Set(string key, string value, string writer)
    {
        long now = DateTime.UtcNow.Ticks;
        Entry entry = _entries.AddOrUpdate(
            key, new Entry(key, value, now, writer), (_, old) => new Entry(key, value, Math.Max(now, old.Version + 1), writer));
        return JsonSerializer.SerializeToUtf8Bytes<Entry[]>([entry]);
    }

    public void Merge(ReadOnlySpan<byte> entries)
    {
        foreach (Entry entry in JsonSerializer.Deserialize<Entry[]>(entries, JsonSerializerOptions.Strict)?.OfType<Entry>() ?? [])
        {
            _entries.AddOrUpdate(entry.Key, entry, (_, old) => IsNewer(entry, old) ? entry : old);
        }
    }

    public ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken) =>
        new(JsonSerializer.SerializeToUtf8Bytes(_entries.Values));

    public ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken)
    {
        Merge(state.Span);
        return ValueTask.CompletedTask;
    }

    private static bool IsNewer(Entry entry, Entry old) =>
        entry.Version == old.Version ? string.CompareOrdinal(entry.Writer, old.Writer) > 0 : entry.Version > old.Version;
}
