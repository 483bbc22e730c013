using System.Xml;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>All keys and revocations of an instance, as they travel: one XML text.</summary>
/// <param name="Elements">The keys and revocations.</param>
internal sealed record KeyMessage(IReadOnlyList<KeyElement> Elements)
{
    /// <exception cref="XmlException">The text is not XML, or has an element that is neither a key nor a revocation.</exception>
    public static KeyMessage Parse(string text) => new([.. XElement.Parse(text).Elements().Select(
        xml => KeyElement.From(xml) ?? throw new XmlException($"The element '{xml.Name}' is neither a key nor a revocation."))]);

    public string ToText() => new XElement("keys", Elements.Select(element => element.Xml)).ToString(SaveOptions.DisableFormatting);
}
