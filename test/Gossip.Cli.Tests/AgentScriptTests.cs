using System.Text.Json;
using static Gossip.Cli.Tests.Agents;

namespace Gossip.Cli.Tests;

/// <summary>Agents whose instructions are all there at their start, as those of a script are.</summary>
public sealed class AgentScriptTests
{
    /// <summary>One script can win its race with the links by chance.</summary>
    private const int Scripts = 5;

    private const string Unconfirmed = "{\"event\":\"error\",\"message\":\"No seed has answered";

    private readonly string _noSeed = $"{FreePort.Next()}";

    [Test]
    [Category("Medium")]
    public async Task A_value_that_a_script_sets_has_arrived_when_the_script_has_left()
    {
        await using CommandRun standing = Start("standing");
        string address = await AddressAsync(standing);
        for (int number = 0; number < Scripts; number++)
        {
            await using CommandRun script = Run($"script-{number}", ["--join", address], $"set key{number} on", "leave");

            Assert.That(await script.EndAsync(), Is.Zero);
            Assert.That(script.Output, Does.Not.Contain("\"event\":\"error\""));
            standing.Type($"get key{number}");
            Assert.That(await ValueAsync(standing), Is.EqualTo("on"));
        }
    }

    [Test]
    [Category("Medium")]
    public async Task A_script_gets_a_value_that_another_agent_has_set()
    {
        await using CommandRun standing = Run("standing", [], "set colour green", "get colour");
        string address = await AddressAsync(standing);
        await ValueAsync(standing);
        for (int number = 0; number < Scripts; number++)
        {
            await using CommandRun script = Run($"script-{number}", ["--join", address], "get colour", "leave");

            Assert.That(await ValueAsync(script), Is.EqualTo("green"));
            Assert.That(await script.EndAsync(), Is.Zero);
        }
    }

    [TestCase("set colour green", true)]
    [TestCase("publish news item", true)]
    [TestCase("get colour", false)]
    public async Task Leave_reports_writes_that_were_not_confirmed_and_goes_on(string instruction, bool isReported)
    {
        await using CommandRun script = Run("script", ["--join", _noSeed, "--retry-join"], instruction, "leave");

        Assert.That(await script.EndAsync(), Is.Zero);
        Assert.That(script.Output, isReported ? Does.Contain(Unconfirmed) : Does.Not.Contain(Unconfirmed));
    }

    [Test]
    public async Task A_script_that_has_reached_no_member_exits_with_1(
        [Values("publish news item", "set colour green", "broadcast hello", "send other hello")] string instruction,
        [Values("leave", "quit")] string end)
    {
        await using CommandRun script = Run("script", ["--join", _noSeed], instruction, end);

        Assert.That(await script.EndAsync(), Is.EqualTo(1));
        Assert.That(script.Error, Does.Contain($"--join {_noSeed} reached no member"));
    }

    [Test]
    public async Task A_failed_join_exits_with_0_if_there_was_nothing_to_deliver()
    {
        await using CommandRun script = Run("script", ["--join", _noSeed], "members", "get colour", "subscribe news", "leave");

        Assert.That(await script.EndAsync(), Is.Zero);
    }

    [Test]
    public async Task An_agent_without_join_exits_with_0_although_it_is_alone()
    {
        await using CommandRun script = Run("script", [], "set colour green", "leave");

        Assert.That(await script.EndAsync(), Is.Zero);
        Assert.That(script.Output, Does.Not.Contain("\"event\":\"error\""));
    }

    [Test]
    public async Task A_failed_join_exits_with_0_if_a_signal_ends_the_agent()
    {
        await using CommandRun agent = Run("agent", ["--join", _noSeed], "set colour green", "get colour");
        await ValueAsync(agent);

        agent.Stop.Signal();

        Assert.That(await agent.EndAsync(), Is.Zero);
    }

    [Test]
    [Category("Medium")]
    public async Task A_failed_join_exits_with_0_if_a_member_has_come_and_gone_since()
    {
        await using CommandRun first = Run("first", ["--join", _noSeed], "set colour green");
        await using CommandRun second = await JoinAsync("second", first);
        await first.LineAsync("\"joined\",\"name\":\"second\"");
        second.Type("leave");
        await EventAsync(first, "left");

        first.Type("quit");

        Assert.That(await first.EndAsync(), Is.Zero);
    }

    /// <summary>Its clock is slow, because the waits for links and confirmations are constants.</summary>
    private static CommandRun Run(string name, string[] options, params string[] instructions)
    {
        var run = new CommandRun(
            new SlowTime(), ["agent", "--name", name, "--bind", "127.0.0.1:0", "--preset", "wan", "--json", .. options]);
        Array.ForEach(instructions, run.Type);
        return run;
    }

    private static async Task<string> AddressAsync(CommandRun agent) =>
        (await EventAsync(agent, "started")).GetProperty("address").GetString()!;

    private static async Task<string?> ValueAsync(CommandRun agent) =>
        (await EventAsync(agent, "value")).TryGetProperty("value", out JsonElement value) ? value.GetString() : null;
}
