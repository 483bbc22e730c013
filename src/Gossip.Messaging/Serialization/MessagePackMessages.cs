using System.Buffers;
using System.Collections.Concurrent;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;
using MessagePack.Resolvers;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Serialization;

/// <summary>Writes public types with MessagePack. They need no attributes. Not for ahead-of-time compilation, because it creates code at run time.</summary>
/// <param name="warnings">Where to report data that is lost, if anywhere.</param>
internal sealed class MessagePackMessages(LossWarnings? warnings = null) : IMessageSerializer
{
    private static readonly AnyKeys Security = new(MessagePackSecurity.UntrustedData);

    /// <summary>Returns the serializer for one messenger: if it is the default one, a copy that warns in that messenger's log.</summary>
    /// <remarks>The first condition lets the compiler of Native AOT leave MessagePack out.</remarks>
    public static IMessageSerializer WithWarnings(IMessageSerializer serializer, ILogger logger) =>
        RuntimeFeature.IsDynamicCodeSupported && serializer is MessagePackMessages
            ? new MessagePackMessages(new LossWarnings(logger))
            : serializer;

    /// <summary>Returns the options for messages of a type.</summary>
    public static MessagePackSerializerOptions OptionsFor<T>() => Message<T>.Options;

    /// <summary>Tells a formatter where to note a loss in the message that it is working on.</summary>
    public static MessageLosses? LossesOf(MessagePackSerializerOptions options) => (options.Resolver as Resolver)?.Losses;

    public void Serialize<T>(IBufferWriter<byte> output, T value)
    {
        try
        {
            MessagePackSerializer.Serialize(output, value, OptionsFor<T>());
            warnings?.Report(Message<T>.Losses);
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

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return MessagePackSerializer.Deserialize<T>(bytes, OptionsFor<T>());
        }
        finally
        {
            // Also after a failure: hot reload may have removed the constructor that the formatter calls.
            warnings?.Report(Message<T>.Losses);
        }
    }

    private static class Message<T>
    {
        public static readonly MessageLosses Losses = new(typeof(T));

        public static readonly MessagePackSerializerOptions Options =
            MessagePackSerializerOptions.Standard.WithResolver(new Resolver(Losses)).WithSecurity(Security);
    }

    /// <summary>Chooses the formatter of each type, once in a process.</summary>
    private sealed class Resolver(MessageLosses losses) : IFormatterResolver
    {
        public MessageLosses Losses => losses;

        public IMessagePackFormatter<T>? GetFormatter<T>()
        {
            // MessagePack limits the depth only when it reads. A value that refers to itself would end the process.
            RuntimeHelpers.EnsureSufficientExecutionStack();
            return Cached<T>.Formatter;
        }

        /// <summary>Adds to a formatter that MessagePack has generated from the members of a type. Others stay as they are.</summary>
        private static IMessagePackFormatter<T>? Extend<T>(IMessagePackFormatter<T>? formatter)
        {
            Type type = typeof(T);
            if (formatter?.GetType().Assembly.IsDynamic != true || type.IsEnum || type.IsAbstract)
            {
                return formatter;
            }

            var shape = new ObjectShape(type);
            formatter = DeclaredDefaults<T>.Around(formatter, shape);
            if (shape.IsUnsettableStruct)
            {
                formatter = new UnsettableStructFormatter<T>(formatter);
            }

            return MetadataUpdater.IsSupported ? new HotReloadFormatter<T>(formatter, shape) : formatter;
        }

        private static class Cached<T>
        {
            public static IMessagePackFormatter<T>? Formatter => field ??=
                JsonValues.FindFormatter<T>() ?? Extend(ContractlessStandardResolver.Instance.GetFormatter<T>());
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
