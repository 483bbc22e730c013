using System.Collections;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Gossip.AspNetCore.CachedValues;

/// <summary>What an object and its copy count as if they cannot be compared.</summary>
internal enum InDoubt
{
    Different,
    Equal,
}

/// <summary>
/// Compares an object with its copy, field by field. <c>Equals</c> would not do: most classes lack it, and some compare only an id.
/// </summary>
internal sealed class CopyComparer(InDoubt inDoubt)
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly Stack<(object? Original, object? Copy, string Place)> _open = new();

    /// <summary>The last copy that each object was compared with. This ends cycles.</summary>
    private readonly Dictionary<object, object> _seen = new(ReferenceEqualityComparer.Instance);

    /// <returns>How the two differ, as a clause; <see langword="null"/> if they are equal.</returns>
    public static string? FindDifference<T>(T original, T copy, InDoubt inDoubt = InDoubt.Different)
    {
        try
        {
            return RuntimeFeature.IsDynamicCodeCompiled
                ? new CopyComparer(inDoubt).Compare(original, copy)
                : FindDifferenceNatively(original, copy, inDoubt);
        }
        catch (Exception exception)
        {
            return inDoubt == InDoubt.Equal ? null : $"comparing it with its copy throws {exception.GetType().Name}";
        }
    }

    /// <summary>A native program may lack the descriptions of fields, and cannot tell.</summary>
    internal static string? FindDifferenceNatively<T>(T original, T copy, InDoubt inDoubt = InDoubt.Different)
    {
        if (RuntimeHelpers.IsReferenceOrContainsReferences<T>())
        {
            return inDoubt == InDoubt.Equal || (original is null && copy is null)
                ? null
                : "a native program cannot compare an immutable object with its copy. Without [ImmutableObject], the type travels";
        }

        return BytesOf(ref original).SequenceEqual(BytesOf(ref copy)) ? null : "a deserialized copy differs";

        static ReadOnlySpan<byte> BytesOf(ref T value) =>
            MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref value), Unsafe.SizeOf<T>());
    }

    /// <summary>A serializer chooses any of these for an interface such as <see cref="IReadOnlyList{T}"/>.</summary>
    private static bool IsPlainList(Type type)
    {
        Type? definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        bool isOfCompiler = type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal);
        return type.IsSZArray || definition == typeof(List<>) || definition == typeof(ReadOnlyCollection<>) || isOfCompiler;
    }

    /// <summary>Reflection shows only the first item of an inline array, and no field of any other array.</summary>
    private static bool HidesContent(Type type) => type.IsValueType
        ? type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute))
        : type.IsArray;

    private static bool IsCollectionOfFramework(Type type) =>
        type.Namespace?.StartsWith("System.Collections.", StringComparison.Ordinal) == true;

    private string? Compare(object? original, object? copy)
    {
        _open.Push((original, copy, "its content"));
        while (_open.TryPop(out (object? Original, object? Copy, string Place) pair))
        {
            if (!MayBeEqual(pair.Original, pair.Copy, pair.Place))
            {
                return $"a deserialized copy differs in {pair.Place}";
            }
        }

        return null;
    }

    /// <summary>Compares two objects without their parts, and adds those to the open pairs.</summary>
    private bool MayBeEqual(object? original, object? copy, string place)
    {
        if (original is null || copy is null || ReferenceEquals(original, copy))
        {
            return ReferenceEquals(original, copy);
        }

        Type type = original.GetType();
        if (type.IsPrimitive || original is string or Enum or Pointer)
        {
            return original.Equals(copy);
        }

        if (!type.IsValueType && !IsNewPair(original, copy))
        {
            return true;
        }

        if (original is byte[] bytes && copy is byte[] copiedBytes)
        {
            return bytes.AsSpan().SequenceEqual(copiedBytes);
        }

        if (IsPlainList(type) && IsPlainList(copy.GetType()))
        {
            return AddItems((IEnumerable)original, (IEnumerable)copy, place);
        }

        return type == copy.GetType() && AddParts(original, copy, place);
    }

    private bool IsNewPair(object original, object copy)
    {
        bool isNew = !ReferenceEquals(_seen.GetValueOrDefault(original), copy);
        _seen[original] = copy;
        return isNew;
    }

    /// <summary>The fields of collections and of <see cref="Uri"/> show their history too, such as a capacity.</summary>
    private bool AddParts(object original, object copy, string place)
    {
        Type type = original.GetType();
        if (original is Uri uri)
        {
            return uri.OriginalString == ((Uri)copy).OriginalString && uri.IsAbsoluteUri == ((Uri)copy).IsAbsoluteUri;
        }

        if (original is IEnumerable items && IsCollectionOfFramework(type))
        {
            AddComparers(original, copy, place);
            return AddItems(items, (IEnumerable)copy, place);
        }

        AddFields(original, copy, place);
        return inDoubt == InDoubt.Equal || !HidesContent(type);
    }

    private bool AddItems(IEnumerable original, IEnumerable copy, string place)
    {
        object?[] items = [.. original.Cast<object?>()];
        object?[] copies = [.. copy.Cast<object?>()];
        foreach ((object? item, object? copied) in items.Zip(copies))
        {
            _open.Push((item, copied, place));
        }

        return items.Length == copies.Length;
    }

    /// <summary>A dictionary that ignores case loses that in a serializer.</summary>
    [DynamicDependency(nameof(Dictionary<,>.Comparer), typeof(Dictionary<,>))]
    [DynamicDependency(nameof(HashSet<>.Comparer), typeof(HashSet<>))]
    [DynamicDependency(nameof(SortedDictionary<,>.Comparer), typeof(SortedDictionary<,>))]
    [DynamicDependency(nameof(SortedSet<>.Comparer), typeof(SortedSet<>))]
    [DynamicDependency(nameof(ImmutableDictionary<,>.KeyComparer), typeof(ImmutableDictionary<,>))]
    [DynamicDependency(nameof(ImmutableHashSet<>.KeyComparer), typeof(ImmutableHashSet<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The comparers of the usual collections are kept above.")]
    private void AddComparers(object original, object copy, string place)
    {
        foreach (PropertyInfo property in original.GetType().GetProperties())
        {
            if (property.Name.EndsWith("Comparer", StringComparison.Ordinal))
            {
                _open.Push((property.GetValue(original), property.GetValue(copy), $"the comparer of {place}"));
            }
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Trimming removes only fields that no code uses.")]
    private void AddFields(object original, object copy, string place)
    {
        for (Type? type = original.GetType(); type is not null; type = type.BaseType)
        {
            // The names of the framework's fields would not help the reader.
            bool isOfFramework = type.Assembly == typeof(object).Assembly;
            foreach (FieldInfo field in type.GetFields(OwnFields))
            {
                string name = isOfFramework ? place : field.Name.TrimStart('<').Split('>')[0];
                _open.Push((field.GetValue(original), field.GetValue(copy), name));
            }
        }
    }
}
