using System.Text.RegularExpressions;

namespace Gossip.TestSupport;

/// <summary>One page of the documentation, as a reader of its Markdown sees it.</summary>
internal sealed partial class DocumentationPage(string path)
{
    private readonly string _text = Repository.Read(path);

    /// <summary>Every page there is.</summary>
    public static IEnumerable<string> All =>
        ["README.md", .. Repository.Files("docs", "*.md"), .. Repository.Files("src", "*.md"), .. Repository.Files("benchmarks", "*.md"), .. Repository.Files("test", "*.md")];

    /// <summary>What the fences that say <c>csharp</c> enclose.</summary>
    public IEnumerable<string> CSharpBlocks => CSharpFence().Matches(_text).Select(match => match.Groups[1].Value.Trim());

    /// <summary>What every fence encloses, with the language that it names, if any.</summary>
    public IEnumerable<(string Language, string Text)> Blocks =>
        Fence().Matches(_text).Select(match => (match.Groups[1].Value, match.Groups[2].Value));

    /// <summary>What a link can name after the number sign.</summary>
    public IEnumerable<string> Anchors => Heading().Matches(Fence().Replace(_text, "")).Select(match => AnchorOf(match.Groups[1].Value));

    /// <summary>The rows of every table, cell by cell, without the heads.</summary>
    public IEnumerable<string[]> TableRows =>
        from line in _text.Split('\n')
        where line.StartsWith("| ", StringComparison.Ordinal) && !line.StartsWith("| ---", StringComparison.Ordinal)
        select line.Trim().Trim('|').Split(" | ").Select(cell => cell.Trim()).ToArray();

    /// <summary>The rows of the tables whose first head this is.</summary>
    public IEnumerable<string[]> RowsOf(string head)
    {
        string[][] tables =
        [
            .. from table in _text.Split("\n\n")
               where table.TrimStart('\n').StartsWith($"| {head} |", StringComparison.Ordinal)
               select table.Trim('\n').Split('\n'),
        ];
        return tables.SelectMany(table => table.Skip(2)).Select(line => line.Trim()[1..^1].Split('|').Select(cell => cell.Trim()).ToArray());
    }

    /// <summary>Every test the page names, as <c>Class.A_sentence_about_behaviour</c>.</summary>
    public IEnumerable<string> NamedTests => TestName().Matches(_text).Select(match => match.Groups[1].Value).Distinct();

    /// <summary>Every class of tests the page names without a test.</summary>
    public IEnumerable<string> NamedTestClasses => TestClass().Matches(_text).Select(match => match.Groups[1].Value).Distinct();

    /// <summary>The anchor that GitHub gives a heading: small letters, digits and hyphens.</summary>
    public static string AnchorOf(string heading) => NotInAnchor().Replace(heading.Trim().ToLowerInvariant(), "").Replace(' ', '-');

    /// <summary>Everything a text has between backticks.</summary>
    public static IEnumerable<string> CodeIn(string text) => CodeSpan().Matches(text).Select(match => match.Groups[1].Value);

    [GeneratedRegex("```csharp\n(.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex CSharpFence();

    [GeneratedRegex(@"^```(\w*)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInAnchor();

    [GeneratedRegex(@"`(\w+Tests)`")]
    private static partial Regex TestClass();

    [GeneratedRegex(@"`(\w+Tests?\.\w+)`")]
    private static partial Regex TestName();

    [GeneratedRegex("`([^`\n]+)`")]
    private static partial Regex CodeSpan();
}
