using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// Warns once when a trimmed application gives a type of its own to the default serializer. That finds properties by reflection, and
/// silently skips those that the trimmer has removed. Many types are complete all the same, so none is refused.
/// </summary>
internal sealed partial class TrimmingWarning(IMessageSerializer inner, ILogger logger) : IMessageSerializer
{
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
        if (Verdict<T>.MayLoseProperties && Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            SerializerIsTrimmed(typeof(T).ToString());
        }
    }

    /// <summary>MessagePack has its own code for enums, and for the framework's values and collections.</summary>
    private static bool IsOwn(Type type) => type.IsArray
        ? IsOwn(type.GetElementType()!)
        : !type.IsEnum && (type.Namespace?.Split('.')[0] != nameof(System) || type.GenericTypeArguments.Any(IsOwn));

    /// <summary>The runtime does not say whether it runs trimmed code, but a method that nothing calls shows it.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "It finds out whether the methods were trimmed.")]
    private static bool HasMethods(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly).Length > 0;

    [LoggerMessage(
        214,
        LogLevel.Warning,
        "This application is trimmed, and uses the default serializer for {Type}. Properties that its code never reads or never sets can "
            + "arrive empty, without an error. Set MessengerOptions.Serializer to a JsonMessageSerializer on all members")]
    private partial void SerializerIsTrimmed(string type);

    private static class Verdict<T>
    {
        public static readonly bool MayLoseProperties = IsOwn(typeof(T));
    }

    private static class Unused
    {
        public static int Method() => 0;
    }
}
