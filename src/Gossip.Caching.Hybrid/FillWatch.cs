using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Gossip.Caching.Notices;
using Gossip.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// Warns if the instances keep dropping each other's value of a key. A <i>fill</i> is a set that follows a miss. It invalidates like any
/// set, so the next read of another instance misses and fills, unless the value reaches that instance through a second level.
/// Keys share the slots of a fixed table. So memory is bounded, and a collision only delays the warning.
/// </summary>
internal sealed class FillWatch(TimeProvider time, ILogger logger)
{
    private const int Slots = 1 << 12;

    /// <summary>How often an instance fills a key again, after a fill of another one has dropped it, before that is logged.</summary>
    private const int MostRefills = 5;

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly Slot[] _slots = new Slot[Slots];
    private readonly LineThrottle _throttle = new(LogInterval, time);

    /// <summary>Notes the result of a read without a factory. A miss shows as the type's default value.</summary>
    public void Read<T>(string? key, T value)
    {
        if (IsDefault(value))
        {
            Loaded(key, value, isKept: false);
        }
    }

    /// <summary>Notes the result of a factory. If the cache keeps a value, only a set of that same value is a fill.</summary>
    public void Loaded<T>(string? key, T value, bool isKept)
    {
        if (key is null)
        {
            return;
        }

        ulong hash = HashOf(key);
        lock (_gate)
        {
            ref Slot slot = ref _slots[hash % Slots];
            if (slot.Key != hash)
            {
                slot = new Slot { Key = hash };
            }

            slot.HasMissed = !isKept || IsDefault(value);
            slot.Loaded = IdentityOf(value);
        }
    }

    /// <summary>Notes a set of this instance.</summary>
    /// <returns>Whether it is a fill.</returns>
    public bool Set<T>(string key, T value)
    {
        ulong hash = HashOf(key);
        ulong identity = IdentityOf(value);
        int refills;
        lock (_gate)
        {
            ref Slot slot = ref _slots[hash % Slots];
            bool followsMiss = slot.HasMissed || slot.Loaded == identity;
            if (slot.Key != hash || !followsMiss)
            {
                return false;
            }

            refills = slot.WasDropped ? slot.Refills + 1 : slot.Refills;
            slot = new Slot { Key = hash, Refills = refills % MostRefills };
        }

        if (refills == MostRefills && _throttle.Allows(out _))
        {
            logger.FillsDropEachOther(typeof(T));
        }

        return true;
    }

    /// <summary>A fill of another instance drops a value that this one has.</summary>
    public void Dropped(string key)
    {
        ulong hash = HashOf(key);
        lock (_gate)
        {
            ref Slot slot = ref _slots[hash % Slots];
            slot.WasDropped |= slot.Key == hash;
        }
    }

    /// <summary>The second level has the key, so the cache works for it.</summary>
    public void Found(string key)
    {
        ulong hash = HashOf(key);
        lock (_gate)
        {
            ref Slot slot = ref _slots[hash % Slots];
            if (slot.Key == hash)
            {
                slot = new Slot { Key = hash };
            }
        }
    }

    /// <summary>Not by <c>Equals</c>, which is code of the application, and may throw for a default value.</summary>
    private static bool IsDefault<T>(T value) => !BytesOf(ref value).ContainsAnyExcept((byte)0);

    /// <summary>The same for the same object, or an equal struct. The caller of a load gets a copy of a mutable object.</summary>
    private static ulong IdentityOf<T>(T value) =>
        typeof(T).IsValueType ? XxHash3.HashToUInt64(BytesOf(ref value)) : (ulong)RuntimeHelpers.GetHashCode(value);

    private static ReadOnlySpan<byte> BytesOf<T>(ref T value) =>
        MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref value), Unsafe.SizeOf<T>());

    private static ulong HashOf(string key) => XxHash3.HashToUInt64(MemoryMarshal.AsBytes(key.AsSpan()));

    private struct Slot
    {
        public ulong Key;
        public ulong? Loaded;
        public int Refills;
        public bool HasMissed;
        public bool WasDropped;
    }
}
