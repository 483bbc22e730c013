using System.Globalization;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>A key or a revocation, in the framework's format. Neither ever changes.</summary>
/// <param name="Name">Identifies it on all instances. It is the name that the framework gives to its file.</param>
/// <param name="Xml">The element.</param>
internal sealed record KeyElement(string Name, XElement Xml)
{
    /// <returns><see langword="null"/> if the element is neither. A revocation that the framework cannot read would make it refuse all keys.</returns>
    public static KeyElement? From(XElement xml)
    {
        if (xml.Name == "key")
        {
            return Guid.TryParse((string?)xml.Attribute("id"), out Guid key) ? new($"key-{key}", xml) : null;
        }

        string? id = xml.Name == "revocation" ? (string?)xml.Element("key")?.Attribute("id") : null;
        if (id == "*")
        {
            return DateOf(xml) is { } date
                ? new(string.Create(CultureInfo.InvariantCulture, $"revocation-{date.UtcDateTime:yyyyMMddTHHmmssFFFFFFFZ}"), xml)
                : null;
        }

        return Guid.TryParse(id, out Guid revoked) ? new($"revocation-{revoked}", xml) : null;
    }

    private static DateTimeOffset? DateOf(XElement revocation)
    {
        try
        {
            return (DateTimeOffset?)revocation.Element("revocationDate");
        }
        catch (Exception exception) when (exception is FormatException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }
}
