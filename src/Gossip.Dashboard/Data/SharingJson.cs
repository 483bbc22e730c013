namespace Gossip.Dashboard.Data;

/// <summary>Writes the part of the page about what the instances share.</summary>
internal static class SharingJson
{
    public static ReadOnlyMemory<byte> Write(IReadOnlyList<string> lines) => PageJson.Write(json =>
    {
        json.WriteStartArray();
        foreach (string line in lines)
        {
            json.WriteStringValue(line);
        }

        json.WriteEndArray();
    });
}
