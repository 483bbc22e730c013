using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.PackagingTests;

/// <summary>
/// Follows docs/tutorial.md in one shell. A block of <c>bash</c> runs, a block of <c>text</c> is what the one before it must print, and the
/// others are files. Only the ports differ from the page, and the packages come from <see cref="LocalFeed"/>.
/// </summary>
[Category("Long")]
[Platform("Linux", Reason = "The tutorial's shell is limited by the timeout of coreutils.")]
[RequiresPeer("/usr/sbin/nginx", Package = "nginx")]
[RequiresPeer("curl")]
[RequiresPeer("openssl")]
[Category("Release")]
public sealed partial class TutorialTests
{
    /// <summary>Ends at the first command that fails, and leaves no process behind.</summary>
    private const string Prologue = """
        set -eE
        exec 3>&1
        trap 'trap "" TERM; exit 1' TERM
        trap 'echo "Failed: $BASH_COMMAND" >&2' ERR
        trap 'set +e; trap - ERR; kill -9 $(jobs -pr) 2>/dev/null; kill $(cat nginx.pid 2>/dev/null) 2>/dev/null; tail -n 60 *.log >&3' EXIT

        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    [Test]
    public async Task The_steps_of_the_tutorial_print_what_the_page_shows()
    {
        (string Language, string Text)[] blocks = WithFreePorts([.. new DocumentationPage("docs/tutorial.md").Blocks]);
        Assert.That(blocks[0].Text, Does.StartWith("dotnet pack "), "the one step that the local feed replaces");
        Assert.That(blocks.Select(block => block.Language), Has.Member("text"));
        string workspace = await LocalFeed.CreateWorkspaceAsync("tutorial");
        string script = Path.Combine(workspace, "tutorial.sh");
        await File.WriteAllTextAsync(script, ScriptOf(blocks[1..]));

        var shell = new ProcessStartInfo("timeout", [$"{Limit.TotalSeconds}", "bash", script])
        {
            WorkingDirectory = Directory.CreateDirectory(Path.Combine(workspace, "clone")).FullName,
            Environment =
            {
                ["packages"] = await LocalFeed.FolderAsync(),
                ["package_version"] = LocalFeed.Version,
                ["MSBUILDDISABLENODEREUSE"] = "1",
                ["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0",
            },
        };
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(shell, Limit + Patience.Limit);

        await TestContext.Out.WriteLineAsync(output);
        Assert.That(exitCode, Is.Zero, errors);
    }

    /// <summary>Keeps the order of the ports, because the page sorts answers by them.</summary>
    private static (string Language, string Text)[] WithFreePorts((string Language, string Text)[] blocks)
    {
        string[] shown = [.. blocks.SelectMany(block => Port().Matches(block.Text)).Select(match => match.Value).Distinct().Order(StringComparer.Ordinal)];
        Dictionary<string, int> free = shown.Zip(shown.Select(_ => FreePort.Next().Port).Order()).ToDictionary();
        return [.. blocks.Select(block => (block.Language, Port().Replace(block.Text, match => $"{free[match.Value]}")))];
    }

    private static string ScriptOf((string Language, string Text)[] blocks)
    {
        var script = new StringBuilder(Prologue);
        string? program = null;
        foreach ((int index, (string language, string text)) in blocks.Index())
        {
            if (language == "csharp")
            {
                // A later block begins with the line of the program that it replaces.
                program = program?.Replace($"{text.Split('\n')[0]}\n", text, StringComparison.Ordinal) ?? text;
            }

            script.Append(language switch
            {
                "bash" when blocks.ElementAtOrDefault(index + 1).Language == "text" => $"{{\n{text}}} > printed\n",
                "bash" => text,
                "text" => $"diff - printed >&2 <<'END'\n{text}END\n",
                "csharp" => $"cat > Shop/Program.cs <<'END'\n{program}END\n",
                "nginx" => $"cat > nginx.conf <<'END'\n{text}END\n",
                _ => throw new AssertionException($"The test cannot follow a block of the language '{language}':\n{text}"),
            });
        }

        return script.ToString();
    }

    [GeneratedRegex(@"\b(?:500\d|8080)\b")]
    private static partial Regex Port();
}
