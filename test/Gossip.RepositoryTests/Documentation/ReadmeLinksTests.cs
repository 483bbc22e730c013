using System.Text.RegularExpressions;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>Every page is found from the front page, and every link leads somewhere.</summary>
public sealed partial class ReadmeLinksTests
{
    private static IEnumerable<string> Pages => DocumentationPage.All;

    [Test]
    public void The_list_of_pages_has_every_page_and_every_sample()
    {
        IEnumerable<string> pages = Repository.Files("docs", "*.md").Where(page => page != "docs/README.md" && !page.StartsWith("docs/measurements/evaluation/", StringComparison.Ordinal));

        Assert.That(LinksOf("docs/README.md").Select(link => link.Path), Is.SupersetOf(pages));
        Assert.That(LinksOf("README.md").Select(link => link.Path), Does.Contain("docs/README.md"));
    }

    [Test]
    public void The_contents_of_the_site_have_every_page()
    {
        IEnumerable<string> listed =
            from line in Repository.Read("docs/toc.yml").Split('\n', StringSplitOptions.TrimEntries)
            where line.StartsWith("- href: ", StringComparison.Ordinal)
            select $"docs/{line["- href: ".Length..]}";

        Assert.That(listed, Is.EquivalentTo(Repository.Files("docs", "*.md").Except(["docs/README.md"])));
    }

    [TestCaseSource(nameof(Pages))]
    public void Every_link_of_a_page_leads_to_a_file_and_a_heading_that_exist(string page) =>
        Assert.That(LinksOf(page).Where(link => !Leads(link)), Is.Empty);

    [TestCaseSource(nameof(Pages))]
    public void Every_path_that_a_page_names_exists(string page) =>
        Assert.That(NamedPath().Matches(Repository.Read(page)).Select(match => match.Groups[1].Value).Where(path => !Repository.Has(path)), Is.Empty);

    /// <summary>A reader follows a link, and cannot follow a name.</summary>
    [TestCaseSource(nameof(Pages))]
    public void A_page_links_the_pages_that_it_mentions(string page) =>
        Assert.That(MentionedPage().Matches(Repository.Read(page)).Select(match => match.Value), Is.Empty);

    [TestCase("The parts", "the-parts")]
    [TestCase("`IPresence`, and who is online?", "ipresence-and-who-is-online")]
    [TestCase("10. What this library does", "10-what-this-library-does")]
    public void The_anchor_of_a_heading_is_the_one_that_GitHub_makes(string heading, string anchor) =>
        Assert.That(DocumentationPage.AnchorOf(heading), Is.EqualTo(anchor));

    private static bool Leads((string Path, string Anchor) link) =>
        Repository.Has(link.Path) && (link.Anchor.Length == 0 || new DocumentationPage(link.Path).Anchors.Contains(link.Anchor));

    /// <summary>The links inside the tree: the file, from the root, and the heading, if one is given.</summary>
    private static IEnumerable<(string Path, string Anchor)> LinksOf(string page)
    {
        var root = new Uri("file:///");
        return from match in Link().Matches(Repository.Read(page))
               let target = match.Groups[1].Value
               where !target.Contains("://", StringComparison.Ordinal)
               let address = new Uri(new Uri(root, page), target)
               select (address.AbsolutePath[1..], address.Fragment.TrimStart('#'));
    }

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"`((?:src|test|docs|benchmarks)/[\w./-]+)`")]
    private static partial Regex NamedPath();

    [GeneratedRegex(@"(?<![\[\w./`(-])[\w./-]*\w\.md\b(?!\]\()")]
    private static partial Regex MentionedPage();
}
