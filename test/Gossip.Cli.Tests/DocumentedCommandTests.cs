using System.Text.RegularExpressions;

namespace Gossip.Cli.Tests;

/// <summary>Every <c>gossip</c> command in the documentation names a subcommand, options and a scenario that exist.</summary>
public sealed partial class DocumentedCommandTests
{
    private static IEnumerable<string> Pages => ["README.md", .. Repository.Files("docs", "*.md"), .. Repository.Files("src", "*.md")];

    private static IEnumerable<string> Commands =>
        Pages.SelectMany(page => Command().Matches(Repository.Read(page)))
            .Select(match => match.Groups[1].Value.Split('#')[0].Trim())
            .Distinct();

    [TestCaseSource(nameof(Commands))]
    public async Task A_command_in_the_documentation_is_in_the_help(string command)
    {
        string[] words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string[] names = [.. words.TakeWhile(word => SubcommandName().IsMatch(word))];
        CommandRun run = await CommandRun.ToTheEndAsync([.. names, "--help"]);

        Assert.That(await run.ExitCode, Is.Zero);
        Assert.That(run.Output, Does.Contain($"gossip {string.Join(' ', names)}"));
        Assert.That(words.Where(word => word.StartsWith("--", StringComparison.Ordinal) && !Regex.IsMatch(run.Output, $"{Regex.Escape(word)}[ ,]")), Is.Empty);
        if (Array.IndexOf(words, "--scenario") is >= 0 and var scenario)
        {
            Assert.That(run.Output, Does.Contain($" {words[scenario + 1]}: "));
        }
    }

    /// <summary>In a block or between backticks, by its name or run from its project.</summary>
    [GeneratedRegex(@"(?:^|`|\n|/)(?:gossip|dotnet run (?:-c Release )?--project src/Gossip\.Cli --) ((?:agent|members|top|demo|simulate|keygen|keys)\b[^`\n|]*)")]
    private static partial Regex Command();

    [GeneratedRegex("^[a-z]+$")]
    private static partial Regex SubcommandName();
}
