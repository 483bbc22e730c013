using System.Text.Json;
using System.Text.RegularExpressions;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>The code in the documentation is code that was compiled here, to the letter.</summary>
public sealed partial class SampleTests
{
    private static readonly (string Name, string Code)[] Regions = [.. SampleRegions.All];

    private static readonly string[] Shown = [.. Pages.SelectMany(page => new DocumentationPage(page).CSharpBlocks)];

    private static IEnumerable<string> Pages => DocumentationPage.All;

    private static IEnumerable<string> Samples => Regions.Select(sample => sample.Name);

    /// <summary>ReadmeTests and TutorialTests compile and run the code from the page itself.</summary>
    private static IEnumerable<string> PagesWithSamples => Pages.Except(["README.md", "docs/tutorial.md"]);

    [TestCaseSource(nameof(PagesWithSamples))]
    public void A_page_shows_samples_that_were_compiled_and_nothing_else(string page) =>
        Assert.That(new DocumentationPage(page).CSharpBlocks, Is.SubsetOf(Regions.Select(sample => sample.Code)));

    /// <summary>SQL, scripts and the settings of other programs are not checked here. Blocks without a language are commands, their output, and formats.</summary>
    [TestCaseSource(nameof(Pages))]
    public void Every_snippet_has_a_known_language_and_its_JSON_can_be_read(string page)
    {
        (string Language, string Text)[] blocks = [.. new DocumentationPage(page).Blocks];

        Assert.That(blocks.Select(block => block.Language).Distinct(), Is.SubsetOf(new[] { "", "csharp", "json", "sql", "yaml", "toml", "nginx", "bash", "text", "mermaid" }));
        Assert.That(() => blocks.Where(block => block.Language == "json").Select(block => JsonDocument.Parse(block.Text)).ToArray(), Throws.Nothing);
    }

    /// <summary>A command that names a project or a test that does not exist helps no reader.</summary>
    [TestCaseSource(nameof(Pages))]
    public void Every_dotnet_command_names_projects_and_tests_that_exist(string page)
    {
        string text = Repository.Read(page);

        Assert.That(Project().Matches(text).Select(match => match.Groups[1].Value).Where(path => !Repository.Has(path)), Is.Empty);
        Assert.That(Filter().Matches(text).Select(match => match.Groups[1].Value).Where(name => !SelectsTests(name)), Is.Empty);
    }

    [TestCaseSource(nameof(Samples))]
    public void A_sample_is_shown_on_a_page(string name) =>
        Assert.That(Shown, Has.Member(Regions.Single(sample => sample.Name == name).Code));

    /// <summary>By a part of the name of a test or its class, or by its namespace, which is its folder.</summary>
    private static bool SelectsTests(string name) =>
        NamedTestsTests.Existing.Concat(Repository.Files("test", "*.cs").Select(path => path.Replace('/', '.')))
            .Any(test => test.Contains(name, StringComparison.Ordinal));

    [GeneratedRegex(@"dotnet (?:run|test|build|publish)[^\n`|]*? ((?:src|test|docs|benchmarks)/[\w./-]+)")]
    private static partial Regex Project();

    [GeneratedRegex(@"(?:Fully[qQ]ualifiedName|Name)[~=]([\w.]+)")]
    private static partial Regex Filter();
}
