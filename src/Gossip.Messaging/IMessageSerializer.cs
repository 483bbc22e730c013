using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using MessagePack;
using MessagePack.Formatters;
using MessagePack.Resolvers;

namespace Gossip.Messaging;

/// <summary>
/// Turns the messages of an application into bytes and back. Called from several threads at the same time. Not called for <c>byte[]</c>,
/// <see cref="ReadOnlyMemory{T}"/> of bytes and <see cref="string"/>, which are sent as they are, and so cannot be <see langword="null"/>.
/// A nullable <see cref="ReadOnlyMemory{T}"/> of bytes is sent as it is too, but cannot be read back: put it into a record.
/// </summary>
public interface IMessageSerializer
{
    /// <summary>Writes a message.</summary>
    /// <typeparam name="T">The type of the message.</typeparam>
    /// <param name="output">Receives the bytes.</param>
    /// <param name="value">The message.</param>
    void Serialize<T>(IBufferWriter<byte> output, T value);

    /// <summary>Reads a message. May throw any exception if the bytes are not such a message.</summary>
    /// <typeparam name="T">The type of the message.</typeparam>
    /// <param name="bytes">The bytes. They do not change afterwards, so the message may keep them.</param>
    /// <returns>The message.</returns>
    T Deserialize<T>(ReadOnlyMemory<byte> bytes);
}

/// <summary>Takes the place of the default serialiser in an application that was compiled ahead of time.</summary>
internal sealed class NoSerializer : IMessageSerializer
{
    public void Serialize<T>(IBufferWriter<byte> output, T value) => throw Missing(typeof(T));

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => throw Missing(typeof(T));

    private static InvalidOperationException Missing(Type type) => new(
        $"{type} needs a serialiser, because this application was compiled ahead of time. Set {nameof(MessengerOptions)}.{nameof(MessengerOptions.Serializer)}, "
        + $"for example to a {nameof(JsonMessageSerializer)}.");
}

/// <summary>Writes public types with MessagePack. They need no attributes. Not for ahead-of-time compilation, because it creates code at run time.</summary>
internal sealed class MessagePackMessages : IMessageSerializer
{
    private static readonly MessagePackSerializerOptions Options =
        MessagePackSerializerOptions.Standard.WithResolver(new StackGuard()).WithSecurity(new AnyKeys(MessagePackSecurity.UntrustedData));

    public void Serialize<T>(IBufferWriter<byte> output, T value)
    {
        try
        {
            MessagePackSerializer.Serialize(output, value, Options);
        }
        catch (MessagePackSerializationException exception) when (exception.InnerException is InsufficientExecutionStackException)
        {
            throw new ArgumentException($"The {typeof(T)} cannot be sent, because it refers to itself or is nested too deeply.", nameof(value));
        }
        catch (MessagePackSerializationException exception) when (!typeof(T).IsVisible)
        {
            throw new InvalidOperationException(
                $"{typeof(T)} cannot be sent, because it is not public. Make it public, or set {nameof(MessengerOptions)}.{nameof(MessengerOptions.Serializer)}.", exception);
        }
    }

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => MessagePackSerializer.Deserialize<T>(bytes, Options);

    /// <summary>MessagePack limits the depth only when it reads. A value that refers to itself would end the process.</summary>
    private sealed class StackGuard : IFormatterResolver
    {
        public IMessagePackFormatter<T>? GetFormatter<T>()
        {
            RuntimeHelpers.EnsureSufficientExecutionStack();
            return Cached<T>.Formatter;
        }

        private static class Cached<T>
        {
            public static IMessagePackFormatter<T>? Formatter => field ??=
                JsonValues.FindFormatter<T>() ?? DeclaredDefaults<T>.Around(ContractlessStandardResolver.Instance.GetFormatter<T>());
        }
    }

    /// <summary>MessagePack has a keyed hash for some types of keys. It would write sets and dictionaries with other keys, and refuse to read them.</summary>
    private sealed class AnyKeys(MessagePackSecurity limits) : MessagePackSecurity(limits)
    {
        private readonly ConcurrentDictionary<Type, object> _comparers = [];

        protected override MessagePackSecurity Clone() => new AnyKeys(this);

        protected override IEqualityComparer<T> GetHashCollisionResistantEqualityComparer<T>() =>
            (IEqualityComparer<T>)_comparers.GetOrAdd(typeof(T), static (_, security) => security.Choose<T>(), this);

        private IEqualityComparer<T> Choose<T>()
        {
            try
            {
                return base.GetHashCollisionResistantEqualityComparer<T>();
            }
            catch (TypeAccessException)
            {
                return EqualityComparer<T>.Default;
            }
        }
    }
}

/// <summary>Sends bytes and texts as they are, and leaves everything else to the application's serialiser.</summary>
internal sealed class PlainOrSerialized(IMessageSerializer other) : IMessageSerializer
{
    public void Serialize<T>(IBufferWriter<byte> output, T value)
    {
        if (value is byte[] bytes && typeof(T) == typeof(byte[]))
        {
            output.Write(bytes);
        }
        else if (value is ReadOnlyMemory<byte> memory)
        {
            output.Write(memory.Span);
        }
        else if (value is string text && typeof(T) == typeof(string))
        {
            Encoding.UTF8.GetBytes(text, output);
        }
        else if (typeof(T) == typeof(byte[]) || typeof(T) == typeof(string))
        {
            throw new ArgumentNullException(
                nameof(value), "A text or an array of bytes is sent as it is, so it cannot be null. Send an empty one, or put it into a record.");
        }
        else
        {
            other.Serialize(output, value);
        }
    }

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes) =>
        typeof(T) == typeof(byte[]) ? (T)(object)bytes.ToArray()
        : typeof(T) == typeof(ReadOnlyMemory<byte>) ? (T)(object)bytes
        : typeof(T) == typeof(string) ? (T)(object)Encoding.UTF8.GetString(bytes.Span)
        : other.Deserialize<T>(bytes);
}
