using System.Diagnostics.Metrics;

namespace Gossip.TestSupport;

/// <summary>One value that an instrument has reported, with its tags in their order.</summary>
internal sealed record RecordedMeasurement(Instrument Instrument, double Value, KeyValuePair<string, object?>[] Tags)
{
    /// <summary>The instrument's name, then the values of the tags: <c>gossip.messages.dropped overload alive</c>.</summary>
    public string Series => string.Join(' ', [Instrument.Name, .. Tags.Select(tag => $"{tag.Value}")]);

    /// <summary>Returns the value of a tag as text.</summary>
    public string Tag(string key) => $"{Tags.Single(tag => tag.Key == key).Value}";
}
