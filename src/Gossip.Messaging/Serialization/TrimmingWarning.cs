using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Serialization;

/// <summary>
/// Warns once when a trimmed application gives the default serializer a type that is not known to work. That finds properties and its own
/// formatters by reflection. It silently skips the properties that the trimmer has removed, and throws without a formatter. Many types work
/// all the same, so none is refused.
/// </summary>
internal sealed partial class TrimmingWarning(IMessageSerializer inner, ILogger logger) : IMessageSerializer
{
    /// <summary>These have been seen to work in a fully trimmed program, also as nullable values.</summary>
    private static readonly Type[] SafeValues =
    [
        typeof(bool), typeof(char), typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long),
        typeof(ulong), typeof(float), typeof(double), typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset),
        typeof(TimeSpan),
    ];

    /// <summary>These have too, exactly as they are. A similar type can fail: a list of <see cref="Guid"/> does.</summary>
    private static readonly Type[] OtherSafeTypes =
    [
        typeof(DateOnly), typeof(TimeOnly), typeof(Uri), typeof(Version), typeof(int[]), typeof(long[]), typeof(double[]), typeof(string[]),
        typeof(Guid[]), typeof(List<int>), typeof(List<string>),
    ];

    private int _hasWarned;

    /// <summary>Returns the serializer to use: with the warning if it is the default one and the application is trimmed.</summary>
    public static IMessageSerializer Around(IMessageSerializer serializer, ILogger logger) =>
        serializer is MessagePackMessages && !HasMethods(typeof(Unused)) ? new TrimmingWarning(serializer, logger) : serializer;

    public void Serialize<T>(IBufferWriter<byte> output, T value)
    {
        Note<T>();
        inner.Serialize(output, value);
    }

    public T Deserialize<T>(ReadOnlyMemory<byte> bytes)
    {
        Note<T>();
        return inner.Deserialize<T>(bytes);
    }

    private void Note<T>()
    {
        if (Verdict<T>.MayFail && Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            SerializerIsTrimmed(typeof(T).ToString());
        }
    }

    private static bool IsSafe(Type type) => SafeValues.Contains(Nullable.GetUnderlyingType(type) ?? type) || OtherSafeTypes.Contains(type);

    /// <summary>The runtime does not say whether it runs trimmed code, but a method that nothing calls shows it.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "It finds out whether the methods were trimmed.")]
    private static bool HasMethods(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly).Length > 0;

    [LoggerMessage(
        214,
        LogLevel.Warning,
        "This application is trimmed, and uses the default serializer for {Type}. Sending or reading it may fail, and its properties may "
            + "arrive empty, without an error. Set MessengerOptions.Serializer to a JsonMessageSerializer on all members")]
    private partial void SerializerIsTrimmed(string type);

    private static class Verdict<T>
    {
        public static readonly bool MayFail = !IsSafe(typeof(T));
    }

    private static class Unused
    {
        public static int Method() => 0;
    }
}
