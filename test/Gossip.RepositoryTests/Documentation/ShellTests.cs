using System.Text.RegularExpressions;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>
/// A command works in sh, PowerShell and cmd.exe, or its page has named its shell before it. Another shell may run it without an error:
/// cmd.exe passes <c>$PWD</c> and a comment on as arguments.
/// </summary>
public sealed partial class ShellTests
{
    private static IEnumerable<string> Pages => DocumentationPage.All;

    [TestCaseSource(nameof(Pages))]
    public void A_page_names_the_shell_before_a_command_that_needs_one(string page)
    {
        string beforeAnyShell = NameOfShell().Split(Repository.Read(page))[0];
        IEnumerable<string> commands =
            from block in new DocumentationPage(page).Blocks
            where block.Language is "" or "bash"
            where beforeAnyShell.Contains(block.Text, StringComparison.Ordinal)
            from line in block.Text.Split('\n')
            select line;

        Assert.That(commands.Where(command => SyntaxOfShell().IsMatch(command)), Is.Empty);
    }

    [TestCase("dotnet nuget add source \"$PWD/artifacts/packages\"", true)]
    [TestCase("dotnet nuget add source \"%CD%/artifacts/packages\"", true)]
    [TestCase("GOSSIP_SEED=1 dotnet test", true)]
    [TestCase("export GOSSIP_SEED=1", true)]
    [TestCase("kubectl apply -f kubernetes.yaml # again", true)]
    [TestCase("dotnet test \\", true)]
    [TestCase("dotnet pack src -p:Precompile=false", false)]
    [TestCase("fly secrets set GOSSIP_KEY=...", false)]
    public void Variables_comments_and_continued_lines_need_a_shell(string command, bool needsShell) =>
        Assert.That(SyntaxOfShell().IsMatch(command), Is.EqualTo(needsShell));

    [GeneratedRegex(@"Bash|Unix shell|PowerShell|cmd\.exe")]
    private static partial Regex NameOfShell();

    [GeneratedRegex(@"\$[\w({]|%\w+%|^(?:export )?\w+=| # | \\$")]
    private static partial Regex SyntaxOfShell();
}
