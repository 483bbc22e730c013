using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;
using MessagePack.Resolvers;

namespace Gossip.Messaging.Serialization;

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
