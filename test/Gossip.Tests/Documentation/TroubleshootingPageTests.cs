using System.Text.RegularExpressions;

namespace Gossip.Tests.Documentation;

/// <summary>A reader searches docs/operations/troubleshooting.md for a message, so what it has in quotation marks is in the source to the letter.</summary>
public sealed partial class TroubleshootingPageTests
{
    /// <summary>The lines of the product without its comments. A text that is continued with <c>+</c> is one line.</summary>
    private static readonly Lazy<string[]> Lines = new(() =>
    [
        .. from path in Repository.Files("src", "*.cs")
           from line in Continuation().Replace(Repository.Read(path), "").Split('\n', StringSplitOptions.TrimEntries)
           where !line.StartsWith("//", StringComparison.Ordinal)
           select line,
    ]);

    [Test]
    public void Every_quoted_text_is_in_the_source()
    {
        string[] quotes = [.. Quote().Matches(Repository.Read("docs/operations/troubleshooting.md")).Select(match => match.Groups[1].Value)];

        Assert.That(quotes, Is.Not.Empty);
        Assert.That(quotes.Where(quote => !IsInSource(quote)), Is.Empty);
    }

    [TestCase("Two nodes are named … keeps the name", true)]
    [TestCase("Two nodes are named … loses the name", false)]
    [TestCase("keeps the name … Two nodes are named", false)]
    public void A_quote_needs_all_its_parts_in_their_order(string quote, bool isFound) =>
        Assert.That(IsInSource(quote), Is.EqualTo(isFound));

    private static bool IsInSource(string quote) =>
        Lines.Value.Any(new Regex(string.Join(".+", quote.Trim('…').Split('…').Select(Regex.Escape))).IsMatch);

    [GeneratedRegex("\"([^\"]+)\"")]
    private static partial Regex Quote();

    [GeneratedRegex(@"""\s*\+\s*\$?""")]
    private static partial Regex Continuation();
}
