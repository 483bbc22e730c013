using System.Text.RegularExpressions;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>
/// A user of the packages has no folder docs. So a message says <c>"Deploy" in the manual</c>, or
/// <c>"Deploy", section "Kubernetes", in the manual</c>.
/// </summary>
public sealed partial class PagesInMessagesTests
{
    /// <summary>
    /// The lines of the product without its comments. A text that is continued with <c>+</c> is one line. QuickStart is left out, because
    /// it runs in a clone.
    /// </summary>
    private static readonly Lazy<string[]> Lines = new(() =>
    [
        .. from path in Repository.Files("src", "*.cs")
           where !path.StartsWith("src/QuickStart/", StringComparison.Ordinal)
           from line in Continuation().Replace(Repository.Read(path), "").Split('\n', StringSplitOptions.TrimEntries)
           where !line.StartsWith("//", StringComparison.Ordinal)
           select line.Replace("\\\"", "\"", StringComparison.Ordinal),
    ]);

    [Test]
    public void No_message_names_a_page_by_its_path() => Assert.That(Lines.Value.Where(line => PathOfPage().IsMatch(line)), Is.Empty);

    [Test]
    public void Every_page_and_section_that_a_message_names_exists()
    {
        ILookup<string, string> pages = Repository.Files("docs", "*.md").ToLookup(path => Repository.Read(path).Split('\n')[0].TrimEnd());
        Match[] named = [.. Lines.Value.SelectMany(line => Reference().Matches(line))];

        Assert.That(named, Is.Not.Empty);
        Assert.That(named.Where(match => !Exists(match.Groups["title"], match.Groups["section"])).Select(match => match.Value), Is.Empty);

        bool Exists(Group title, Group section) => pages[$"# {title.Value}"].Any(path =>
            !section.Success || new DocumentationPage(path).Anchors.Contains(DocumentationPage.AnchorOf(section.Value)));
    }

    /// <summary>Released versions keep logging these names, whatever the present source says.</summary>
    [TestCase("Web applications", "Checklist", "A command", "Decorators")]
    [TestCase("Data Protection keys", "Adding Gossip", "If Gossip already runs")]
    [TestCase("Data Protection keys", "Sharing cookies between applications", "Undoing a revocation with a future date")]
    [TestCase("Cache invalidation", "FusionCache")]
    [TestCase("Replicated maps", "Encrypting the file")]
    [TestCase("Leaving Redis, and returning")]
    [TestCase("Evaluation")]
    public void A_page_that_a_released_message_names_keeps_its_headings(string title, params string[] sections)
    {
        string[] pages = [.. Repository.Files("docs", "*.md").Where(path => Repository.Read(path).Split('\n')[0] == $"# {title}")];

        Assert.That(pages, Has.Length.EqualTo(1));
        Assert.That(sections.Select(DocumentationPage.AnchorOf), Is.SubsetOf(new DocumentationPage(pages[0]).Anchors));
    }

    [GeneratedRegex(@"docs[/\\]+[\w/\\-]+\.md")]
    private static partial Regex PathOfPage();

    [GeneratedRegex("\"(?<title>[^\"]+)\"(, section \"(?<section>[^\"]+)\",)? in the manual")]
    private static partial Regex Reference();

    [GeneratedRegex(@"""\s*\+\s*\$?""")]
    private static partial Regex Continuation();
}
