using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Messaging.Serialization;

/// <summary>
/// Notices when a struct is sent of which no member can be restored, such as <c>Color</c> or a struct union of F#. Its default value
/// arrives as it is, and so is no loss. No value is refused, because earlier releases send them all.
/// </summary>
internal sealed class UnsettableStructFormatter<T>(IMessagePackFormatter<T> inner) : IMessagePackFormatter<T>
{
    public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
    {
        inner.Serialize(ref writer, value, options);
        if (!IsDefault(ref value))
        {
            MessagePackMessages.LossesOf(options)?.NoteUnsettableStruct(typeof(T));
        }
    }

    public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) => inner.Deserialize(ref reader, options);

    /// <summary>Looks at the bytes, because the struct's own <c>Equals</c> may throw for its default value.</summary>
    private static bool IsDefault(ref T value) =>
        !MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref value), Unsafe.SizeOf<T>()).ContainsAnyExcept((byte)0);
}
