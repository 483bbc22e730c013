using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Gossip.Cli.Output;

/// <summary>The objects that <c>--json</c> writes. Properties are written in this order; null properties are left out.</summary>
internal static class JsonLine
{
    /// <summary>How to write the objects. Only characters that would break a line or a string are escaped; ü stays ü.</summary>
    public static JsonLineContext Context { get; } =
        new(new JsonSerializerOptions(JsonLineContext.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    /// <summary>The node listens.</summary>
    internal sealed record Started(string Event, string Name, string Address, string Time);

    /// <summary>The result of a join.</summary>
    internal sealed record JoinResult(string Event, int Contacted, IReadOnlyList<JoinFailure> Failures);

    /// <summary>One address that could not be joined.</summary>
    internal sealed record JoinFailure(string Address, string Error);

    /// <summary>A member joined, was updated, left or failed. A failure includes its reason and the node that declared it.</summary>
    internal sealed record MemberEvent(
        string Event, string Name, string Address, string? Meta, string? MetaBase64, IReadOnlyDictionary<string, string>? Tags, string? By, string? Reason,
        IReadOnlyList<string>? Accusers, bool? Restart, string Time);

    /// <summary>Another node claims a member's name.</summary>
    internal sealed record Conflict(string Event, string Name, string Address, string Claimant, string Time);

    /// <summary>The join state changed.</summary>
    internal sealed record JoinState(string Event, string State, string Time);

    /// <summary>A message was received.</summary>
    internal sealed record Message(string Event, string? From, string Address, string? Text, string? Base64, string Delivery, string Time);

    /// <summary>A message of a topic, or the number of missed ones.</summary>
    internal sealed record Published(string Event, string Topic, string From, string? Text, long? Missed, string Time);

    /// <summary>A value; without the value if it is not set.</summary>
    internal sealed record Value(string Event, string Key, [property: JsonPropertyName("value")] string? Text);

    /// <summary>The state of another node was received.</summary>
    internal sealed record State(string Event, int Length, string Sha256, string? Text, bool Join, string Time);

    /// <summary>A member answered a ping. The round trip is in microseconds.</summary>
    internal sealed record Pong(string Event, string Name, string Address, long Rtt);

    /// <summary>The health score.</summary>
    internal sealed record Health(string Event, int Score);

    /// <summary>All instructions.</summary>
    internal sealed record Help(string Event, string Instructions);

    /// <summary>The keys, the primary one first.</summary>
    internal sealed record KeyList(string Event, IReadOnlyList<ListedKey> Keys);

    /// <summary>A key; its length is in bytes.</summary>
    internal sealed record ListedKey(string Fingerprint, int Length, bool Primary);

    /// <summary>All members.</summary>
    internal sealed record MemberList(string Event, IReadOnlyList<ListedMember> Members);

    /// <summary>A member; round trips are in microseconds.</summary>
    internal sealed record ListedMember(
        string Name, string Address, string State, string? Meta, string? MetaBase64, IReadOnlyDictionary<string, string>? Tags, uint Incarnation, long? Rtt,
        long? RttDeviation);

    /// <summary>A member in the view of a node that was asked, or a change of it since.</summary>
    internal sealed record SeenMember(
        string Event, string Name, string Address, string State, uint Incarnation, Versions Protocol, Versions Application, string? Meta, string? MetaBase64,
        IReadOnlyDictionary<string, string>? Tags, IReadOnlyList<string>? Services, string? SeenBy, string Time);

    /// <summary>Versions of a protocol: the lowest and the highest that a member understands, and the one that it speaks.</summary>
    internal sealed record Versions(byte Minimum, byte Maximum, byte Current);

    /// <summary>The nodes that were asked disagree about a member.</summary>
    internal sealed record Difference(string Event, string Name, IReadOnlyList<DifferentView> Views);

    /// <summary>What one node knows about a member; without a state if it knows nothing.</summary>
    internal sealed record DifferentView(string SeenBy, string? Address, string? State, uint? Incarnation);

    /// <summary>An instruction failed.</summary>
    internal sealed record Error(string Event, string Message);

    /// <summary>Formats a time: ISO 8601, UTC, with milliseconds.</summary>
    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Converts metadata or a message to text if it is valid UTF-8, otherwise to Base64.</summary>
    public static (string? Text, string? Base64) TextOrBase64(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes)
        ? (Encoding.UTF8.GetString(bytes), null)
        : (null, Convert.ToBase64String(bytes));
}

/// <summary>Writes the lines without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(JsonLine.Started))]
[JsonSerializable(typeof(JsonLine.JoinResult))]
[JsonSerializable(typeof(JsonLine.MemberEvent))]
[JsonSerializable(typeof(JsonLine.Conflict))]
[JsonSerializable(typeof(JsonLine.JoinState))]
[JsonSerializable(typeof(JsonLine.Message))]
[JsonSerializable(typeof(JsonLine.Published))]
[JsonSerializable(typeof(JsonLine.Value))]
[JsonSerializable(typeof(JsonLine.State))]
[JsonSerializable(typeof(JsonLine.Pong))]
[JsonSerializable(typeof(JsonLine.Health))]
[JsonSerializable(typeof(JsonLine.Help))]
[JsonSerializable(typeof(JsonLine.KeyList))]
[JsonSerializable(typeof(JsonLine.MemberList))]
[JsonSerializable(typeof(JsonLine.SeenMember))]
[JsonSerializable(typeof(JsonLine.Difference))]
[JsonSerializable(typeof(JsonLine.Error))]
internal sealed partial class JsonLineContext : JsonSerializerContext;
