using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Serialization;
using MessagePack;

namespace Gossip.Messaging.Serialization;

/// <summary>How MessagePack's formatter sees a class or a struct: the members that it can restore, and the constructor for them.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "MessagePack's own formatter reflects on the same members.")]
internal sealed class ObjectShape
{
    /// <summary>Ends the search in a generic type whose members have ever longer type arguments.</summary>
    private const int MostTypes = 1000;

    public ObjectShape(Type type)
    {
        MemberInfo[] all = type.GetMembers(BindingFlags.Public | BindingFlags.Instance);
        MemberInfo[] members = [.. all.Where(member => IsData(member) && !Has(member, IsIgnoring))];
        Constructor = ChooseConstructor(type, all.OfType<ConstructorInfo>(), members);
        Parameters = Constructor?.GetParameters() ?? [];
        Restorable = [.. members.Where(member => PositionOf(member) >= 0 || IsWritable(member))];
        IsPlain = !members.Append(type).Any(member => Has(member, IsSteering))
            && members.DistinctBy(member => member.Name).Count() == members.Length
            && !typeof(IMessagePackSerializationCallbackReceiver).IsAssignableFrom(type);

        bool isStructWithData = type.IsValueType
            && type.GetFields(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance).Length > 0;
        bool ignoresNothing = members.Length == all.Count(IsData);
        IsUnsettableStruct = isStructWithData && IsPlain && ignoresNothing && Restorable is [];
    }

    /// <summary>The constructor to call; <see langword="null"/> if none has a member for each of its parameters.</summary>
    public ConstructorInfo? Constructor { get; }

    /// <summary>The parameters of the <see cref="Constructor"/>.</summary>
    public ParameterInfo[] Parameters { get; }

    /// <summary>The properties and fields that can be set, or passed to the <see cref="Constructor"/>.</summary>
    public MemberInfo[] Restorable { get; }

    /// <summary>Whether the type has no attribute, callback or hidden member for which MessagePack has rules of its own.</summary>
    public bool IsPlain { get; }

    /// <summary>Whether this is a struct with fields of which nothing can be restored, and whose attributes do not ask for that.</summary>
    public bool IsUnsettableStruct { get; }

    public static Type TypeOf(MemberInfo member) => member is PropertyInfo property ? property.PropertyType : ((FieldInfo)member).FieldType;

    /// <summary>Lists a type, and those of all that is restored with it: its members, elements and subtypes, and theirs in turn.</summary>
    public static IEnumerable<Type> FindRestoredTypes(Type root)
    {
        HashSet<Type> seen = [root];
        Queue<Type> open = new([root]);
        while (seen.Count < MostTypes && open.TryDequeue(out Type? type))
        {
            foreach (Type part in PartsOf(type))
            {
                if (seen.Add(part))
                {
                    open.Enqueue(part);
                }
            }
        }

        return seen;
    }

    /// <summary>Returns the position of a member among the <see cref="Parameters"/>, or -1.</summary>
    public int PositionOf(MemberInfo member) => Array.FindIndex(Parameters, parameter => Matches(parameter, member));

    /// <summary>Type arguments stand for the content of collections, and of the framework's wrappers such as nullable values.</summary>
    private static IEnumerable<Type> PartsOf(Type type) =>
    [
        .. type.Assembly == typeof(object).Assembly ? type.GenericTypeArguments : [],
        .. type.GetInterfaces().Where(face => face.IsAssignableTo(typeof(IEnumerable))).SelectMany(face => face.GenericTypeArguments),
        .. type.HasElementType ? [type.GetElementType()!] : Type.EmptyTypes,
        .. type.GetCustomAttributes<UnionAttribute>().Select(union => union.SubType),
        .. new ObjectShape(type).Restorable.Select(TypeOf),
    ];

    private static ConstructorInfo? ChooseConstructor(Type type, IEnumerable<ConstructorInfo> candidates, MemberInfo[] members)
    {
        ConstructorInfo? constructor = candidates
            .OrderByDescending(candidate => candidate.IsDefined(typeof(SerializationConstructorAttribute)))
            .ThenByDescending(candidate => candidate.GetParameters().Length)
            .FirstOrDefault(candidate => candidate.GetParameters().All(parameter => members.Any(member => Matches(parameter, member))));
        if (constructor is null || constructor.IsDefined(typeof(SerializationConstructorAttribute)))
        {
            return constructor;
        }

        // A parameter would overwrite the initial value of a member that can be set.
        bool canSetAll = constructor.GetParameters()
            .All(parameter => members.Any(member => Matches(parameter, member) && IsWritable(member)));
        return canSetAll ? type.GetConstructor(Type.EmptyTypes) ?? constructor : constructor;
    }

    private static bool IsData(MemberInfo member) =>
        member is FieldInfo || (member is PropertyInfo { GetMethod.IsPublic: true } property && property.GetIndexParameters().Length == 0);

    private static bool IsWritable(MemberInfo member) =>
        member is PropertyInfo { SetMethod.IsPublic: true } or FieldInfo { IsInitOnly: false };

    private static bool Has(MemberInfo member, Func<object, bool> condition) => member.GetCustomAttributes(inherit: true).Any(condition);

    private static bool IsIgnoring(object attribute) => attribute is IgnoreMemberAttribute or IgnoreDataMemberAttribute;

    private static bool IsSteering(object attribute) => attribute
        is MessagePackObjectAttribute or KeyAttribute or MessagePackFormatterAttribute or DataContractAttribute or DataMemberAttribute;

    private static bool Matches(ParameterInfo parameter, MemberInfo member) =>
        string.Equals(parameter.Name, member.Name, StringComparison.OrdinalIgnoreCase)
        && parameter.ParameterType.IsAssignableFrom(TypeOf(member));
}
