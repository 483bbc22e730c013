using System.Buffers;

namespace Gossip.Messaging.Serialization;

/// <summary>Takes the place of the default serialiser in an application that was compiled ahead of time.</summary>
internal sealed class NoSerializer : IMessageSerializer
{
    public void Serialize<T>(IBufferWriter<byte> output, T value) => throw Missing(typeof(T));

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => throw Missing(typeof(T));

    private static InvalidOperationException Missing(Type type) => new(
        $"{type} needs a serialiser, because this application was compiled ahead of time. Set {nameof(MessengerOptions)}.{nameof(MessengerOptions.Serializer)}, "
        + $"for example to a {nameof(JsonMessageSerializer)}.");
}
