using System.Buffers;
using System.Reflection;
using System.Text;
using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Messaging.Serialization;

/// <summary>
/// Reads an object that an earlier version of the application wrote without some of its members. Those keep the default of their constructor
/// parameter or their initial value, as with System.Text.Json. MessagePack would set them to null or zero. It still reads all complete objects.
/// </summary>
internal sealed class DeclaredDefaults<T> : IMessagePackFormatter<T>
{
    private readonly IMessagePackFormatter<T> _complete;
    private readonly ConstructorInfo? _constructor;
    private readonly ParameterInfo[] _parameters;
    private readonly Slot[] _slots;

    private DeclaredDefaults(IMessagePackFormatter<T> complete, ObjectShape shape)
    {
        _complete = complete;
        _constructor = shape.Constructor;
        _parameters = shape.Parameters;
        _slots = [.. shape.Restorable.Select(member => new Slot(Encoding.UTF8.GetBytes(member.Name), member, shape.PositionOf(member)))];
    }

    /// <summary>Returns the formatter to use in place of MessagePack's. Types with attributes that steer MessagePack keep its rules.</summary>
    public static IMessagePackFormatter<T> Around(IMessagePackFormatter<T> formatter, ObjectShape shape) =>
        shape.IsPlain && (shape.Constructor is not null || typeof(T).IsValueType) ? new DeclaredDefaults<T>(formatter, shape) : formatter;

    public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options) => _complete.Serialize(ref writer, value, options);

    public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
    {
        if (reader.NextMessagePackType != MessagePackType.Map || IsComplete(reader.CreatePeekReader()))
        {
            return _complete.Deserialize(ref reader, options);
        }

        Dictionary<Slot, object?> values = [];
        options.Security.DepthStep(ref reader);
        for (int count = reader.ReadMapHeader(); count > 0; count--)
        {
            if (ReadKey(ref reader) is { } slot)
            {
                values[slot] = MessagePackSerializer.Deserialize(ObjectShape.TypeOf(slot.Member), ref reader, options);
            }
            else
            {
                reader.Skip();
            }
        }

        reader.Depth--;
        return Create(values);
    }

    private bool IsComplete(MessagePackReader reader)
    {
        int found = 0;
        for (int count = reader.ReadMapHeader(); count > 0 && found < _slots.Length; count--)
        {
            found += ReadKey(ref reader) is null ? 0 : 1;
            reader.Skip();
        }

        return found == _slots.Length;
    }

    private Slot? ReadKey(ref MessagePackReader reader)
    {
        ReadOnlySpan<byte> key = reader.TryReadStringSpan(out ReadOnlySpan<byte> whole) ? whole : reader.ReadStringSequence()?.ToArray();
        foreach (Slot slot in _slots)
        {
            if (key.SequenceEqual(slot.Key))
            {
                return slot;
            }
        }

        return null;
    }

    private T Create(Dictionary<Slot, object?> values)
    {
        // Reflection passes null for a value type as its zero.
        object?[] arguments = [.. _parameters.Select(parameter => parameter.HasDefaultValue ? Type.Missing : null)];
        foreach ((Slot slot, object? value) in values.Where(value => value.Key.Parameter >= 0))
        {
            arguments[slot.Parameter] = value;
        }

        object result = _constructor?.Invoke(arguments) ?? default(T)!;
        foreach ((Slot slot, object? value) in values.Where(value => value.Key.Parameter < 0))
        {
            (slot.Member as PropertyInfo)?.SetValue(result, value);
            (slot.Member as FieldInfo)?.SetValue(result, value);
        }

        return (T)result;
    }

    /// <summary>A member that can be read.</summary>
    /// <param name="Key">Its name, as UTF-8.</param>
    /// <param name="Member">The property or field.</param>
    /// <param name="Parameter">Its position in the constructor, or -1.</param>
    private sealed record Slot(byte[] Key, MemberInfo Member, int Parameter);
}
