using System.Buffers;

namespace Gossip.Messaging.Serialization;

/// <summary>Takes the place of the default serialiser in an application that may not create code at run time.</summary>
internal sealed class NoSerializer : IMessageSerializer
{
    public void Serialize<T>(IBufferWriter<byte> output, T value) => throw Missing(typeof(T));

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => throw Missing(typeof(T));

    private static InvalidOperationException Missing(Type type) => new(
        $"{type} needs a serialiser, because this application was compiled ahead of time, or has PublishAot set. "
        + $"Set {nameof(MessengerOptions)}.{nameof(MessengerOptions.Serializer)}, for example to a {nameof(JsonMessageSerializer)}. "
        + "A program of one file has PublishAot by default. There, you can add the line '#:property PublishAot=false' instead.");
}
