using System.Text.RegularExpressions;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>A reader searches docs/operations/troubleshooting.md for a message, so what it has in quotation marks is in the source to the letter.</summary>
public sealed partial class TroubleshootingPageTests
{
    [Test]
    public void Every_quoted_text_is_in_the_source()
    {
        string[] quotes = [.. Quote().Matches(Repository.Read("docs/operations/troubleshooting.md")).Select(match => match.Groups[1].Value)];

        Assert.That(quotes, Is.Not.Empty);
        Assert.That(quotes.Where(quote => !SourceText.Has(quote)), Is.Empty);
    }

    [TestCase("Two nodes are named … keeps the name", true)]
    [TestCase("Two nodes are named … loses the name", false)]
    [TestCase("keeps the name … Two nodes are named", false)]
    public void A_quote_needs_all_its_parts_in_their_order(string quote, bool isFound) =>
        Assert.That(SourceText.Has(quote), Is.EqualTo(isFound));

    [GeneratedRegex("\"([^\"]+)\"")]
    private static partial Regex Quote();
}
