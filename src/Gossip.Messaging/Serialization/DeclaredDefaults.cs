using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text;
using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Messaging.Serialization;

/// <summary>
/// Reads an object that an earlier version of the application wrote without some of its members. Those keep the default of their constructor
/// parameter or their initial value, as with System.Text.Json. MessagePack would set them to null or zero. It still reads all complete objects.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2090", Justification = "MessagePack's own formatter reflects on the same members.")]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "MessagePack's own formatter reflects on the same members.")]
internal sealed class DeclaredDefaults<T> : IMessagePackFormatter<T>
{
    private readonly IMessagePackFormatter<T> _complete;
    private readonly ConstructorInfo? _constructor;
    private readonly ParameterInfo[] _parameters;
    private readonly Slot[] _slots;

    private DeclaredDefaults(IMessagePackFormatter<T> complete, ConstructorInfo? constructor, MemberInfo[] members)
    {
        (_complete, _constructor, _parameters) = (complete, constructor, constructor?.GetParameters() ?? []);
        _slots =
        [
            .. from member in members
               let position = Array.FindIndex(_parameters, parameter => Matches(parameter, member))
               where position >= 0 || IsWritable(member)
               select new Slot(Encoding.UTF8.GetBytes(member.Name), member, position),
        ];
    }

    /// <summary>Returns the formatter to use in place of MessagePack's. Types with attributes that steer MessagePack keep its rules.</summary>
    public static IMessagePackFormatter<T>? Around(IMessagePackFormatter<T>? formatter)
    {
        Type type = typeof(T);
        if (formatter?.GetType().Assembly.IsDynamic != true || type.IsEnum || type.IsAbstract)
        {
            return formatter;
        }

        MemberInfo[] all = type.GetMembers(BindingFlags.Public | BindingFlags.Instance);
        MemberInfo[] members = [.. all.Where(member => IsData(member) && !Has(member, IsIgnoring))];
        ConstructorInfo? constructor = all.OfType<ConstructorInfo>()
            .OrderByDescending(candidate => candidate.IsDefined(typeof(SerializationConstructorAttribute)))
            .ThenByDescending(candidate => candidate.GetParameters().Length)
            .FirstOrDefault(candidate => candidate.GetParameters().All(parameter => members.Any(member => Matches(parameter, member))));

        // A parameter would overwrite the initial value of a member that can be set.
        if (constructor?.GetParameters().All(parameter => members.Any(member => Matches(parameter, member) && IsWritable(member))) == true
            && !constructor.IsDefined(typeof(SerializationConstructorAttribute)))
        {
            constructor = type.GetConstructor(Type.EmptyTypes) ?? constructor;
        }

        bool isPlain = !members.Append(type).Any(member => Has(member, IsSteering)) && members.DistinctBy(member => member.Name).Count() == members.Length
            && !typeof(IMessagePackSerializationCallbackReceiver).IsAssignableFrom(type);
        return isPlain && (constructor is not null || type.IsValueType) ? new DeclaredDefaults<T>(formatter, constructor, members) : formatter;
    }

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
                values[slot] = MessagePackSerializer.Deserialize(TypeOf(slot.Member), ref reader, options);
            }
            else
            {
                reader.Skip();
            }
        }

        reader.Depth--;
        return Create(values);
    }

    private static bool IsData(MemberInfo member) =>
        member is FieldInfo || (member is PropertyInfo { GetMethod.IsPublic: true } property && property.GetIndexParameters().Length == 0);

    private static bool IsWritable(MemberInfo member) => member is PropertyInfo { SetMethod.IsPublic: true } or FieldInfo { IsInitOnly: false };

    private static bool Has(MemberInfo member, Func<object, bool> condition) => member.GetCustomAttributes(inherit: true).Any(condition);

    private static bool IsIgnoring(object attribute) => attribute is IgnoreMemberAttribute or IgnoreDataMemberAttribute;

    private static bool IsSteering(object attribute) =>
        attribute is MessagePackObjectAttribute or KeyAttribute or MessagePackFormatterAttribute or DataContractAttribute or DataMemberAttribute;

    private static bool Matches(ParameterInfo parameter, MemberInfo member) =>
        string.Equals(parameter.Name, member.Name, StringComparison.OrdinalIgnoreCase) && parameter.ParameterType.IsAssignableFrom(TypeOf(member));

    private static Type TypeOf(MemberInfo member) => member is PropertyInfo property ? property.PropertyType : ((FieldInfo)member).FieldType;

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
