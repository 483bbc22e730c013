using System.Diagnostics;
using static Gossip.Cli.Tests.Agents;

namespace Gossip.Cli.Tests;

/// <summary>An agent that is a job of an interactive shell, on a terminal.</summary>
[Category("Medium")]
[Platform("Linux", Reason = "It gets its terminal from the command 'script' of util-linux.")]
public sealed class AgentBackgroundTests
{
    private const string CtrlZ = "\u001a";

    private CommandRun _other;
    private ChildProcess _terminal;

    [SetUp]
    public void SetUp()
    {
        _other = Start("other");
        _terminal = ChildProcess.Start(new ProcessStartInfo("script", ["-qec", "bash --norc --noprofile --noediting -i", "/dev/null"])
        {
            Environment =
            {
                ["SHELL"] = "/bin/sh",
                ["HISTFILE"] = "",
                ["LC_ALL"] = "C",
                ["TERM"] = "dumb",
                ["HOST"] = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet",
                ["PROGRAM"] = Path.Combine(AppContext.BaseDirectory, "Gossip.Cli.dll"),
            },
        });
    }

    [TearDown]
    public async Task TearDown()
    {
        await _terminal.KillTreeAsync();
        await _terminal.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Test]
    public async Task It_runs_in_the_background_and_follows_instructions_after_fg()
    {
        await StartJobAsync(" &");

        await AssertRunningAsync();

        await TypeAsync("fg", answer: "--name job");
        await TypeAsync("health", answer: "\"event\":\"health\"");
    }

    [Test]
    public async Task It_runs_after_Ctrl_Z_and_bg_and_follows_instructions_after_fg()
    {
        await StartJobAsync("");
        for (int round = 0; round < 2; round++)
        {
            await TypeAsync("health", answer: "\"event\":\"health\"");
            await TypeAsync(CtrlZ, answer: "Stopped");
            await TypeAsync("bg", answer: "--name job");

            await AssertRunningAsync();

            await TypeAsync("fg", answer: "--name job");
        }

        await TypeAsync("health", answer: "\"event\":\"health\"");
    }

    private async Task StartJobAsync(string ending)
    {
        string address = (await EventAsync(_other, "started")).GetProperty("address").GetString()!;
        await TypeAsync(
            $"\"$HOST\" \"$PROGRAM\" agent --name job --bind 127.0.0.1:0 --preset wan --json --join {address}{ending}",
            answer: "\"joined\",\"name\":\"other\"");
        await _other.LineAsync("\"joined\",\"name\":\"job\"");
    }

    /// <summary>The job shows a message, and leaves what is typed to the shell.</summary>
    private async Task AssertRunningAsync()
    {
        int from = _terminal.Output.Count;
        _other.Type("send-reliable job hello");
        await WaitForAsync("\"text\":\"hello\"", from);
        await TypeAsync("jobs", answer: "Running");
    }

    private async Task TypeAsync(string line, string answer)
    {
        int from = _terminal.Output.Count;
        await _terminal.WriteLineAsync(line);
        await WaitForAsync(answer, from);
    }

    private Task<string> WaitForAsync(string text, int from) =>
        _terminal.Output.WaitForAsync(line => line.Contains(text, StringComparison.Ordinal), Patience.Limit, $"a line with {text}", from);
}
