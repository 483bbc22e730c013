using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Transports.Tls;

namespace Gossip.Messaging.Tests.Links;

/// <summary>A link does not outlast the trust in its member.</summary>
public sealed class LastingLinkTests
{
    [Test]
    [Category("Medium")]
    public async Task A_link_lasts_until_the_certificate_of_its_member_is_revoked()
    {
        UnderWine.RequireMutualTls();
        using var authority = new TestAuthority();
        using var limit = new CancellationTokenSource(2 * Patience.Limit);
        bool isRevoked = false;
        await using Cluster alice = await StartAsync("alice"), mallory = await StartAsync("mallory");
        await mallory.JoinAsync([$"alice/{alice.LocalMember.EndPoint}"]);
        await using Messenger honest = Messenger.Start(alice, SocketTests.Patient), bad = Messenger.Start(mallory, SocketTests.Patient);
        honest.Answer<int, int>(async (seconds, _, cancellationToken) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(seconds), cancellationToken);
            return seconds;
        });
        Assert.That(await bad.AskAsync<int, int>(alice.LocalMember, 2, limit.Token), Is.EqualTo(2), "a request outlasts a check");

        isRevoked = true;

        await Assert.ThatAsync(
            () => bad.AskAsync<int, int>(alice.LocalMember, 1000, limit.Token),
            Throws.InstanceOf<RequestFailedException>().With.Message.Contains("connect"));

        Task<Cluster> StartAsync(string name) => Cluster.StartAsync(GossipOptions.Local().Patient() with
        {
            NodeName = name,
            ProbeInterval = TimeSpan.Zero,
            Transport = new TlsTransport(authority.Options(name, authority.Issue(name)) with
            {
                MaximumLinkAge = TimeSpan.FromSeconds(1),
                IsRevoked = _ => isRevoked && name == "alice",
            }),
        });
    }

    [Test]
    [Category("Medium")]
    public void A_member_with_a_removed_key_cannot_install_another([Values(0.1, 2.5, 4)] double seconds)
    {
        byte[] stolen = Keyring.GenerateKey(), fresh = Keyring.GenerateKey(), own = Keyring.GenerateKey();
        List<Keyring> rings = [];
        using var messengers = new MessengerFixture(3, configure: options =>
        {
            rings.Add(new Keyring(stolen));
            return options with { Keyring = rings[^1] };
        });
        foreach (Keyring ring in rings[..2])
        {
            ring.Add(fresh);
            ring.Use(fresh);
            ring.Remove(stolen);
        }

        messengers.Advance(seconds);
        messengers.Cluster.Run(() => messengers[2].RotateKeyAsync(own));
        messengers.Advance(120);

        Assert.That(messengers[0].LinkCount, Is.EqualTo(1), $"keys: {rings[0].Ring.Length}, members: {messengers[0].Cluster.Members.Count}");
    }

    [Test]
    public void A_paused_member_behind_a_firewall_does_not_fail([Values] bool linkEnds)
    {
        using var messengers = new MessengerFixture(4);
        VirtualCluster cluster = messengers.Cluster;
        cluster.Run(async () => await messengers[1].DisposeAsync());
        cluster.Network.SetLink(cluster.Nodes[0].Transport, cluster.Nodes[1].Transport, new LinkConditions { RefusesConnections = true });
        messengers.Advance(20);

        cluster.Nodes[1].Pause();
        _ = linkEnds ? cluster.Simulator.Start(async () => await messengers[0].DisposeAsync()) : null;
        messengers.Advance(2);
        cluster.Nodes[1].Resume();
        messengers.Advance(5);

        Assert.That(cluster.Nodes.SelectMany(node => node.Events).OfType<MemberFailed>(), Is.Empty);
    }

    [Test]
    public void A_departed_member_gets_no_messages_after_a_quarter_of_an_hour()
    {
        using var messengers = new MessengerFixture(3);
        List<Received<string>> received = messengers.Collect<string>(2, "prices");
        messengers.Cluster.Run(() => messengers[2].Cluster.LeaveAsync());
        messengers.Advance(600);
        messengers.Publish(0, "prices", "while it drains");
        messengers.Advance(301);

        messengers.Publish(0, "prices", "secret");
        messengers.Advance(1);

        Assert.That(received.Select(message => message.Message), Is.EqualTo(["while it drains"]));
    }

    [Test]
    public void A_rotation_right_after_another_succeeds()
    {
        using var messengers = new MessengerFixture(3, configure: options => options with { Keyring = new Keyring(new byte[32]) });

        foreach (Messenger messenger in messengers.Messengers)
        {
            Assert.That(messengers.Cluster.Run(() => messenger.RotateKeyAsync(Keyring.GenerateKey())).Failures, Is.Empty);
        }
    }

    [Test]
    public void A_departed_member_cannot_undo_a_complete_rotation()
    {
        byte[] stolen = Keyring.GenerateKey(), fresh = Keyring.GenerateKey(), own = Keyring.GenerateKey();
        using var messengers = new MessengerFixture(3, configure: options => options with { Keyring = new Keyring(stolen) });
        messengers.Cluster.Run(() => messengers[2].Cluster.LeaveAsync());
        messengers.Advance(600);
        Assert.That(messengers.Cluster.Run(() => messengers[0].RotateKeyAsync(fresh)).Failures, Is.Empty);

        messengers.Advance(1);
        messengers.Cluster.Run(() => messengers[2].RotateKeyAsync(own));

        byte[] primary = messengers[0].Cluster.Context.Options.Keyring!.GetPrimaryKey();
        Assert.That(primary, Is.EqualTo(fresh), $"is the attacker's key: {primary.SequenceEqual(own)}");
    }
}
