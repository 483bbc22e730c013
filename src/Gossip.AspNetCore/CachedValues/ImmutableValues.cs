using System.Buffers;
using System.Collections.Concurrent;
using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.CachedValues;

/// <summary>
/// Keeps an immutable object on its instance unless its copy equals it. On one server, <see cref="HybridCache"/> returns such an object
/// itself, so it need not survive a serializer. The cache serializes it only to measure it and to write it to the second level. So the
/// serializer can end the bytes with a mark, by which the second level recognises the entry.
/// </summary>
internal sealed partial class ImmutableValues(ILogger logger, InDoubt inDoubt)
{
    /// <summary>In bytes: the mark, and more than the framework writes after a value.</summary>
    private const int TailLength = 64;

    /// <summary>The types of which a value has differed from its copy.</summary>
    private readonly ConcurrentDictionary<Type, Refusal> _refusals = new();

    /// <summary>Marks a string that is null, whose copy would be empty. The application cannot fix that, so it gets no warning.</summary>
    private readonly byte[] _nullMark = Guid.NewGuid().ToByteArray();

    public IHybridCacheSerializer<T> Wrap<T>(IHybridCacheSerializer<T> serializer)
    {
        if (typeof(T) == typeof(string))
        {
            return new MarkingNull<T>(serializer, _nullMark);
        }

        return NeedsCheck<T>() ? new Checking<T>(serializer, _refusals, inDoubt) : serializer;
    }

    /// <summary>Returns whether an entry for the second level has a mark. Warns once for each type.</summary>
    public bool StaysLocal(byte[] entry)
    {
        ReadOnlySpan<byte> tail = entry.AsSpan(Math.Max(0, entry.Length - TailLength));
        foreach ((Type type, Refusal refusal) in _refusals)
        {
            if (tail.IndexOf(refusal.Mark) >= 0)
            {
                if (refusal.TakeFirstUse())
                {
                    DoesNotTravel(type, refusal.Reason);
                }

                return true;
            }
        }

        return tail.IndexOf(_nullMark) >= 0;
    }

    /// <summary>The framework's rule: a struct without references, or a struct or sealed class that says so.</summary>
    private static bool NeedsCheck<T>()
    {
        Type type = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);
        bool isImmutable = !RuntimeHelpers.IsReferenceOrContainsReferences<T>()
            || (type.IsSealed && type.GetCustomAttribute<ImmutableObjectAttribute>() is { Immutable: true });
        return isImmutable && !IsSimple(type);
    }

    private static bool IsSimple(Type type) => Type.GetTypeCode(type) != TypeCode.Object || Array.IndexOf(
        [typeof(Guid), typeof(DateTimeOffset), typeof(TimeSpan), typeof(DateOnly), typeof(TimeOnly)], type) >= 0;

    /// <returns>Why the value must stay local, if it must. The message of an exception is left out: it may quote the value.</returns>
    private static string? SerializeAndCheck<T>(IHybridCacheSerializer<T> serializer, T value, IBufferWriter<byte> target, InDoubt inDoubt)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, bytes);
        target.Write(bytes.WrittenSpan);
        try
        {
            return CopyComparer.FindDifference(value, serializer.Deserialize(new ReadOnlySequence<byte>(bytes.WrittenMemory)), inDoubt);
        }
        catch (Exception exception)
        {
            return $"making a copy throws {exception.GetType().Name}";
        }
    }

    [LoggerMessage(
        163, LogLevel.Warning,
        "HybridCache keeps values of {Type} on the instance that has them, because {Reason}. To share them, let the serializer restore "
        + "every field, for example with [JsonConstructor] or [JsonInclude], or add a serializer for the type. To keep them local without "
        + "this warning, give their options the flag DisableDistributedCache")]
    private partial void DoesNotTravel(Type type, string reason);

    private sealed class Refusal(string reason)
    {
        private bool _wasUsed;

        public byte[] Mark { get; } = Guid.NewGuid().ToByteArray();

        public string Reason => reason;

        public bool TakeFirstUse() => !Interlocked.Exchange(ref _wasUsed, true);
    }

    private sealed class MarkingNull<T>(IHybridCacheSerializer<T> serializer, byte[] mark) : IHybridCacheSerializer<T>
    {
        public T Deserialize(ReadOnlySequence<byte> source) => serializer.Deserialize(source);

        public void Serialize(T value, IBufferWriter<byte> target)
        {
            if (value is not null)
            {
                serializer.Serialize(value, target);
            }
            else if (SerializeAndCheck(serializer, value, target, InDoubt.Different) is not null)
            {
                target.Write(mark);
            }
        }
    }

    private sealed class Checking<T>(IHybridCacheSerializer<T> serializer, ConcurrentDictionary<Type, Refusal> refusals, InDoubt inDoubt)
        : IHybridCacheSerializer<T>
    {
        public T Deserialize(ReadOnlySequence<byte> source) => serializer.Deserialize(source);

        public void Serialize(T value, IBufferWriter<byte> target)
        {
            if (SerializeAndCheck(serializer, value, target, inDoubt) is { } reason)
            {
                target.Write(refusals.GetOrAdd(typeof(T), new Refusal(reason)).Mark);
            }
        }
    }
}
