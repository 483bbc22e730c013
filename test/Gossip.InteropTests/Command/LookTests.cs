using System.Text.Json;
using Gossip.InteropTests.Processes;
using Gossip.Security;

namespace Gossip.InteropTests.Command;

/// <summary>
/// <c>gossip members</c>, and the pings of <c>gossip top</c>, against programs that are not ours. None takes the asker for a member, and none
/// logs an error or a warning.
/// </summary>
internal sealed class LookTests : ClusterTest
{
    private readonly string _key = Convert.ToBase64String(Keyring.GenerateKey());

    [Test]
    [RequiresPeer("serf")]
    public async Task Reading_Serf_agents_shows_their_tags_and_goes_unnoticed([Values] bool isEncrypted)
    {
        SerfAgent serf = await SerfAgentAsync("serf", isEncrypted);
        SerfAgent other = await SerfAgentAsync("other", isEncrypted);
        await other.JoinAsync(serf);
        await other.SetTagAsync("role=web");
        await Eventually.Async(async () => (await serf.MemberAsync("other"))?.Tags.GetValueOrDefault("role") == "web", Soon, "Serf knows the tag");
        int lines = serf.Process.Output.Count;

        JsonElement[] members = await LookAsync(serf, isEncrypted);

        Assert.That(members.Select(NameOf), Is.EquivalentTo(new[] { "serf", "other" }));
        JsonElement seen = members.Single(member => NameOf(member) == "other");
        Assert.That(seen.GetProperty("tags").GetProperty("role").GetString(), Is.EqualTo("web"));
        Assert.That(seen.GetProperty("address").GetString(), Is.EqualTo(other.Address));
        Assert.That(await serf.MembersAsync(), Has.Count.EqualTo(2));
        await AssertNoComplaintsAsync(serf.Process.Output, lines);
        Assert.That(serf.Process.Output.ToList().Skip(lines), Has.None.Contains("EventMember"));
    }

    [Test]
    [RequiresPeer("go", Package = "golang-go")]
    [RequiresMemberlist]
    public async Task Reading_a_memberlist_node_shows_its_members_and_goes_unnoticed([Values] bool isEncrypted)
    {
        MemberlistPeer peer = await StartPeerAsync("peer", ["--meta", "mine", .. KeyOption(isEncrypted)]);
        int events = peer.Events.Count;

        JsonElement[] members = await LookAsync(peer, isEncrypted);

        Assert.That(members.Select(member => (NameOf(member), member.GetProperty("meta").GetString())), Is.EqualTo(new[] { ("peer", "mine") }));
        Assert.That(peer.Events.ToList().Skip(events), Is.Empty);
        Assert.That(await peer.MembersAsync(), Has.Count.EqualTo(1));
        await AssertNoComplaintsAsync(peer.Process.Errors);
    }

    [Test]
    [RequiresPeer("prometheus-alertmanager")]
    public async Task Reading_an_Alertmanager_with_a_large_state_goes_unnoticed()
    {
        AlertmanagerServer alertmanager = await StartAlertmanagerAsync();
        await alertmanager.CreateSilenceAsync(new string('s', 1_000_000));

        JsonElement[] members = await LookAsync(alertmanager, isEncrypted: false);

        Assert.That(members.Select(NameOf), Is.EqualTo(new[] { alertmanager.Name }));
        Assert.That(await alertmanager.PeersAsync(), Has.Count.EqualTo(1));
        await AssertNoComplaintsAsync(alertmanager.Process.Errors);
    }

    [Test]
    [RequiresPeer("serf")]
    public async Task Missing_wrong_and_unneeded_keys_have_different_errors()
    {
        PeerLogs.ExpectUnreadableMessages();
        SerfAgent encrypted = await SerfAgentAsync("encrypted", isEncrypted: true), plain = await SerfAgentAsync("plain", isEncrypted: false);
        string other = Convert.ToBase64String(Keyring.GenerateKey());

        Assert.That(await FailureAsync(encrypted), Does.EndWith("it encrypts, and no key was given."));
        Assert.That(await FailureAsync(encrypted, "--key", other), Does.Contain("it does not use the given key. No key"));
        Assert.That(await FailureAsync(plain, "--key", other), Does.Contain("it does not use the given key. The message is not encrypted."));
    }

    private static string? NameOf(JsonElement member) => member.GetProperty("name").GetString();

    private string[] KeyOption(bool isEncrypted) => isEncrypted ? ["--key", _key] : [];

    private Task<SerfAgent> SerfAgentAsync(string name, bool isEncrypted) => isEncrypted ? StartEncryptedSerfAsync(name, _key) : StartSerfAsync(name);

    /// <summary>Runs <c>gossip members</c>, and pings each member ten times as <c>gossip top</c> does.</summary>
    private async Task<JsonElement[]> LookAsync(IParticipant node, bool isEncrypted)
    {
        (int exitCode, string output, string errors) = await GossipProgram.RunAsync(["members", node.Address, "--json", .. KeyOption(isEncrypted)]);
        Assert.That((exitCode, errors), Is.EqualTo((0, "")));
        var reader = new ClusterReader(
            new ClusterReaderOptions { Keyring = isEncrypted ? new Keyring(Convert.FromBase64String(_key)) : null, Timeout = Soon });
        foreach (Member member in await reader.ReadAsync(node.Address))
        {
            for (int i = 0; i < 10; i++)
            {
                Assert.That(await reader.PingAsync(member), Is.GreaterThan(TimeSpan.Zero));
            }
        }

        return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonDocument.Parse(line).RootElement)];
    }

    /// <summary>The log tells of the connection, so it is the right one, and of no error or warning.</summary>
    private static async Task AssertNoComplaintsAsync(EventLog<string> log, int from = 0)
    {
        await log.WaitForAsync(line => line.Contains("Stream connection", StringComparison.Ordinal), Soon, "the connection is logged", from);
        Assert.That(
            log.ToList().Skip(from), Has.None.Contains("[ERR]").And.None.Contains("[WARN]").And.None.Contains("level=error").And.None.Contains("level=warn"));
    }

    private static async Task<string> FailureAsync(SerfAgent serf, params string[] options)
    {
        (int exitCode, _, string errors) = await GossipProgram.RunAsync(["members", serf.Address, .. options]);
        Assert.That(exitCode, Is.EqualTo(1));
        return errors;
    }
}
