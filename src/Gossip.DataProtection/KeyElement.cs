using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>A key or a revocation, in the framework's format. Neither ever changes.</summary>
/// <param name="Name">Identifies it on all instances. It is the name that the framework gives to its file.</param>
/// <param name="Subject">The name under which it is deleted. The revocation of one key has the name of that key: neither may return alone.</param>
/// <param name="Xml">The element.</param>
/// <param name="RevokesAllBefore">The date, if it revokes all keys.</param>
internal sealed partial record KeyElement(string Name, string Subject, XElement Xml, DateTimeOffset? RevokesAllBefore = null)
{
    public bool IsKey => Xml.Name == "key";

    /// <summary>Matches what <see cref="Subject"/> can be. That is safe as the name of a file.</summary>
    [GeneratedRegex(@"^(key-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|revocation-[0-9]{8}T[0-9]{6,13}Z)\z")]
    public static partial Regex Subjects { get; }

    /// <returns><see langword="null"/> if the element is neither. A revocation that the framework cannot read would make it refuse all keys.</returns>
    public static KeyElement? From(XElement xml)
    {
        if (xml.Name == "key")
        {
            return Guid.TryParse((string?)xml.Attribute("id"), out Guid key) ? new($"key-{key}", $"key-{key}", xml) : null;
        }

        string? id = xml.Name == "revocation" ? (string?)xml.Element("key")?.Attribute("id") : null;
        if (id == "*" && DateOf(xml) is { } date)
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"revocation-{date.UtcDateTime:yyyyMMddTHHmmssFFFFFFFZ}");
            return new(name, name, xml, date);
        }

        return Guid.TryParse(id, out Guid revoked) ? new($"revocation-{revoked}", $"key-{revoked}", xml) : null;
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
