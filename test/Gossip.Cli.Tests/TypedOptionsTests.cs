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
    [TestCase("unknown command or argument '(a key)'", "agent", "--key", "AAECAwQFBgcICQoLDA0ODw==", Key)]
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

    /// <summary>Every system merges the two slashes of this key in a path. Windows also turns them round.</summary>
    [Test]
    public async Task A_key_in_place_of_a_file_is_not_repeated_in_any_form(
        [Values("members 127.0.0.1:1 --key-file", "agent --state", "agent --seeds-file", "agent --peers-file", "agent --tls-ca ca.pem --tls-cert")] string command,
        [Values("{0}", "\"{0}\"", "{0}\r", "{0},{0}", "GOSSIP_KEY={0}", "file:{0}")] string form)
    {
        const string Head = "AAECAwQFBgcICQoLDA0O", Tail = "ERITFBUWFxgZGhscHR4f8";

        CommandRun run = await CommandRun.ToTheEndAsync([.. command.Split(' '), form.Replace("{0}", $"{Head}//{Tail}=", StringComparison.Ordinal)]);

        Assert.That(await run.ExitCode, Is.EqualTo(2));
        Assert.That(run.Error, Does.Contain("(a key)").And.Not.Contain(Head).And.Not.Contain(Tail));
    }
}
