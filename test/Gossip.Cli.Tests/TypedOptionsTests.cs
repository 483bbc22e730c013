namespace Gossip.Cli.Tests;

/// <summary>The command takes the words and the forms of the configuration.</summary>
public sealed class TypedOptionsTests
{
    private const string Key = "+/8AAQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0=";

    [Test]
    public async Task Members_takes_the_cluster_name_and_the_place_of_the_key([Values("env", "file")] string kind)
    {
        string variable = $"GOSSIP_TEST_{Guid.NewGuid():N}", file = Path.Combine(TemporaryFolder.Create("key"), "gossip.key");
        Environment.SetEnvironmentVariable(variable, $"\"{Key}\"\r");
        await File.WriteAllTextAsync(file, $"GOSSIP_KEY={Key}\r\n", System.Text.Encoding.Unicode);
        await using CommandRun agent = Agents.Start("shop-1", "--key", Key, "--label", "shop");

        CommandRun run = await CommandRun.ToTheEndAsync(
            "members", (await Agents.EventAsync(agent, "started")).GetProperty("address").GetString()!, "--cluster-name", "shop", "--key", kind == "env" ? $"env:{variable}" : $"file:{file}");

        Assert.That(await run.ExitCode, Is.Zero, run.Error);
        Assert.That(run.Output, Does.Contain("shop-1"));
    }

    [TestCase("unknown option '--clustername'", "members", "127.0.0.1:1", "--clustername", "shop")]
    [TestCase("unknown option '-k'", "top", "-k", "127.0.0.1:1")]
    [TestCase("unknown option '--kye'", "keys", "rotate", $"--kye={Key}")]
    [TestCase("unknown option '--length'", "keygen", "--length", "32")]
    [TestCase("'(a key)' is not an address", "members", "127.0.0.1:1", Key)]
    [TestCase("unknown command or argument '(a key)'", "agent", Key)]
    [TestCase("--key-file '(a key)' cannot be read", "members", "127.0.0.1:1", "--key-file", Key)]
    [TestCase("--key has a key where the name of its place belongs", "agent", "--key", $"env:{Key}")]
    [TestCase("GOSSIP_TEST_NO_SUCH_VARIABLE, which is not set", "members", "127.0.0.1:1", "--key", "env:GOSSIP_TEST_NO_SUCH_VARIABLE")]
    [TestCase("gossip keygen", "agent", "--key", "open sesame!")]
    public async Task A_mistake_is_named_without_repeating_a_key(string error, params string[] args)
    {
        CommandRun run = await CommandRun.ToTheEndAsync(args);

        Assert.That(await run.ExitCode, Is.EqualTo(2));
        Assert.That(run.Error, Does.Contain(error).And.Not.Contain(Key[2..]).And.Not.Contain("sesame"));
    }
}
