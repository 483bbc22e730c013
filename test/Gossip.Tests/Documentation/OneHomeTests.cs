using System.Text.RegularExpressions;

namespace Gossip.Tests.Documentation;

/// <summary>Promises, earlier versions and tests each have their own pages of the manual, and appear on no other.</summary>
public sealed partial class OneHomeTests
{
    private static readonly string[] AboutVersions =
        ["docs/operations/upgrading.md", "docs/operations/earlier-versions.md", "docs/design/protocol.md", "docs/contributing/tests.md"];

    private static IEnumerable<string> Manual =>
        Repository.Files("docs", "*.md").Where(page => page.Split('/')[1] is not ("measurements" or "samples"));

    private static IEnumerable<string> ForUsers => Manual.Where(page => page.Split('/')[1] is not ("contributing" or "design"));

    [Test]
    public void No_page_has_its_own_section_of_promises() => Assert.That(Find(HeadingOfPromises(), Manual), Is.Empty);

    [Test]
    public void Only_the_pages_about_versions_name_an_earlier_version() =>
        Assert.That(Find(Version(), Manual.Except(AboutVersions)), Is.Empty);

    [Test]
    public void Pages_for_users_name_no_tests() => Assert.That(Find(NameOfTests(), ForUsers), Is.Empty);

    [TestCase("Instances of 0.3 cannot", true)]
    [TestCase("Instances of 0.10 cannot", true)]
    [TestCase("versions before 0.5.", true)]
    [TestCase("Gossip is at version 0.5, and", false)]
    [TestCase("--version 0.5.0", false)]
    [TestCase("within 0.4 s", false)]
    [TestCase("listen on 10.0.0.5", false)]
    public void An_earlier_version_is_told_from_other_numbers(string text, bool isVersion) =>
        Assert.That(Version().IsMatch(text), Is.EqualTo(isVersion));

    /// <summary>Each match outside the blocks of code, with its page.</summary>
    private static IEnumerable<string> Find(Regex pattern, IEnumerable<string> pages) =>
        from page in pages
        from match in pattern.Matches(Fence().Replace(Repository.Read(page), ""))
        select $"{page}: {match.Value}";

    [GeneratedRegex("^#+ .*promise.*$", RegexOptions.Multiline | RegexOptions.IgnoreCase)]
    private static partial Regex HeadingOfPromises();

    /// <summary>A number such as 0.4, unless it is the present version, a time, or a part of a longer number.</summary>
    [GeneratedRegex(@"(?<!is at version |[\d.])0\.(?:[1-9]|1\d)(?!\.?\d|\s(?:s|ms|seconds)\b)")]
    private static partial Regex Version();

    [GeneratedRegex(@"`\w+Tests(?:\.\w+)?`")]
    private static partial Regex NameOfTests();

    [GeneratedRegex("^```.*?^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();
}
