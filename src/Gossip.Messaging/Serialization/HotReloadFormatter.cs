using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Messaging.Serialization;

/// <summary>
/// Notices when a type is used whose members hot reload has changed. MessagePack makes a type's formatter once in a process, so it leaves
/// out the new members. Only a process that allows hot reload has this formatter.
/// </summary>
/// <param name="inner">The formatter.</param>
/// <param name="original">The shape for which the formatter was made.</param>
internal sealed class HotReloadFormatter<T>(IMessagePackFormatter<T> inner, ObjectShape original) : IMessagePackFormatter<T>
{
    private readonly string[] _originalMembers = Describe(original);
    private volatile Comparison _latest = new(HotReload.Edits, HasChanged: false);

    public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
    {
        NoteChange(options);
        inner.Serialize(ref writer, value, options);
    }

    public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
    {
        NoteChange(options);
        return inner.Deserialize(ref reader, options);
    }

    /// <summary>Leaves out computed and ignored properties, because adding one loses nothing.</summary>
    private static string[] Describe(ObjectShape shape) =>
        [.. shape.Restorable.Select(member => $"{ObjectShape.TypeOf(member)} {member.Name}").Order(StringComparer.Ordinal)];

    private void NoteChange(MessagePackSerializerOptions options)
    {
        int edits = HotReload.Edits;
        if (_latest.Edits != edits)
        {
            _latest = new Comparison(edits, HasChanged: !Describe(new ObjectShape(typeof(T))).SequenceEqual(_originalMembers));
        }

        if (_latest.HasChanged)
        {
            MessagePackMessages.LossesOf(options)?.NoteEditedType(typeof(T));
        }
    }

    /// <summary>Whether the members differed from the original ones after this many edits.</summary>
    private sealed record Comparison(int Edits, bool HasChanged);
}
