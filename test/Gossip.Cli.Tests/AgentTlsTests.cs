using System.Security.Cryptography.X509Certificates;
using static Gossip.Cli.Tests.Agents;

namespace Gossip.Cli.Tests;

/// <summary>Agents that show each other certificates.</summary>
public sealed class AgentTlsTests
{
    private string _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("gossip-agent-tls-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Agents_with_certificates_of_one_authority_find_each_other_and_talk()
    {
        UnderWine.RequireMutualTls();
        using TestAuthority authority = CreateAuthority("ca");
        await using CommandRun first = Start("a", Tls(authority, "a"));
        await using CommandRun second = await JoinAsync("b", first, Tls(authority, "b"));
        await first.LineAsync("\"joined\",\"name\":\"b\"");
        await second.LineAsync("\"joined\",\"name\":\"a\"");

        first.Type("send b best effort");
        Assert.That((await EventAsync(second, "message")).GetProperty("text").GetString(), Is.EqualTo("best effort"));
        second.Type("send-reliable a reliable");
        Assert.That((await EventAsync(first, "message")).GetProperty("text").GetString(), Is.EqualTo("reliable"));
    }

    [Test]
    public async Task An_agent_with_a_certificate_for_another_name_is_refused_with_the_reason()
    {
        UnderWine.RequireMutualTls();
        using TestAuthority authority = CreateAuthority("ca");
        await using CommandRun first = Start("a", Tls(authority, "a"));
        await using CommandRun second = await JoinAsync("b", first, Tls(authority, "c"));

        string failure = (await EventAsync(second, "join-result")).GetProperty("failures")[0].GetProperty("error").GetString()!;

        Assert.That(failure, Does.Contain("its certificate is not for the node 'b', but for 'c'"));
    }

    [TestCase("127.0.0.0/8", true)]
    [TestCase("192.0.2.0/24", false)]
    [Category("Medium")]
    public async Task A_certificate_admits_an_agent_only_from_the_allowed_networks(string network, bool isAdmitted)
    {
        UnderWine.RequireMutualTls();
        using TestAuthority authority = CreateAuthority("ca");
        await using CommandRun first = Start("a", [.. Tls(authority, "a"), "--allow", network]);
        await using CommandRun second = await JoinAsync("b", first, Tls(authority, "b"));

        int failures = (await EventAsync(second, "join-result")).GetProperty("failures").GetArrayLength();

        Assert.That(failures, Is.EqualTo(isAdmitted ? 0 : 1));
    }

    [TestCase("members")]
    [TestCase("keys", "rotate")]
    public async Task A_command_without_TLS_names_TLS_as_a_cause_and_the_agent_as_the_fix(params string[] command)
    {
        UnderWine.RequireMutualTls();
        using TestAuthority authority = CreateAuthority("ca");
        await using CommandRun agent = Start("a", Tls(authority, "a"));
        string address = (await EventAsync(agent, "started")).GetProperty("address").GetString()!;
        string key = Convert.ToBase64String(new byte[32]);

        await using var run = new CommandRun([.. command, address, "--key", key]);

        Assert.That(await run.EndAsync(), Is.EqualTo(1));
        Assert.That(run.Error, Does.Contain("If the cluster uses TLS").And.Contains("gossip agent"));
    }

    [Test]
    public async Task Invalid_certificate_files_are_named()
    {
        using TestAuthority authority = CreateAuthority("ca");
        string[] options = Tls(authority, "a");
        await File.WriteAllTextAsync(options[1], "nothing");
        await using CommandRun agent = Start("a", options);

        Assert.That(await agent.EndAsync(), Is.Not.Zero);
        Assert.That(agent.Error, Does.Contain($"Cannot listen with TLS: {options[1]}"));
    }

    [TestCase("--tls-cert", "--tls-cert requires --tls-ca")]
    [TestCase("--tls-key", "--tls-key requires --tls-cert")]
    [TestCase("--tls-ca", "--tls-ca requires --tls-cert")]
    public async Task Incomplete_TLS_options_are_refused(string option, string fault)
    {
        string path = Path.Combine(_folder, "file");
        await File.WriteAllTextAsync(path, "");
        await using CommandRun agent = Start("a", option, path);

        Assert.That(await agent.EndAsync(), Is.Not.Zero);
        Assert.That(agent.Error, Does.Contain(fault));
    }

    [Test]
    public async Task A_file_that_does_not_exist_is_refused_by_name()
    {
        using TestAuthority authority = CreateAuthority("ca");
        await using CommandRun agent = Start("a", "--tls-cert", Path.Combine(_folder, "none"), "--tls-ca", Path.Combine(_folder, "ca.pem"));

        Assert.That(await agent.EndAsync(), Is.Not.Zero);
        Assert.That(agent.Error, Does.Contain($"--tls-cert '{Path.Combine(_folder, "none")}' is not a file"));
    }

    private TestAuthority CreateAuthority(string name)
    {
        var authority = new TestAuthority(name);
        File.WriteAllText(Path.Combine(_folder, "ca.pem"), authority.Certificate.ExportCertificatePem());
        return authority;
    }

    /// <summary>The options of an agent with a certificate for this name.</summary>
    private string[] Tls(TestAuthority authority, string name)
    {
        using TestKey key = TestKey.Create();
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 certificate = authority.Sign(key.Request(new($"CN={name}")), now.AddDays(-1), now.AddDays(1));
        string path = Path.Combine(_folder, name);
        File.WriteAllText($"{path}.pem", certificate.ExportCertificatePem());
        File.WriteAllText($"{path}.key", key.ExportPem());
        return ["--tls-cert", $"{path}.pem", "--tls-key", $"{path}.key", "--tls-ca", Path.Combine(_folder, "ca.pem")];
    }
}
