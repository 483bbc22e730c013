using Gossip.Members;
using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Keys;

public sealed class KeyRotationTests
{
    private static readonly byte[] NewKey = [.. Enumerable.Range(0, 32).Select(i => (byte)i)];

    [Test]
    [Category("Medium")]
    public void No_link_stems_from_secrets_that_were_on_their_way_when_a_key_was_removed(
        [Range(10, 410, 50)] int milliseconds, [Values] bool diallerRemoves)
    {
        using var messengers = Encrypted(2);
        VirtualCluster cluster = messengers.Cluster;
        int node = diallerRemoves ? 0 : 1;
        NodeContext remover = messengers[node].Cluster.Context;
        remover.Options.Keyring!.Add(NewKey);
        messengers.Advance(10);
        var latency = TimeSpan.FromMilliseconds(50);
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(latency) };
        cluster.Network.SetLink(cluster.Nodes[1].Transport, cluster.Nodes[0].Transport, cluster.Network.Conditions with { RefusesConnections = true });
        messengers.LinkBetween(0, 1)!.Abort();
        messengers.Advance(milliseconds / 1000.0);

        remover.Options.Keyring.Remove(NewKey);
        long removed = remover.Time.GetTimestamp();

        // For the dialler, the secrets take one round trip, and the greetings another. The listener waits only for the greeting.
        TimeSpan handshake = (diallerRemoves ? 4 : 2) * latency;
        Assert.That(cluster.RunUntil(() => messengers.LinkBetween(node, 1 - node) is not null, TimeSpan.FromSeconds(10)));
        long began = messengers.LinkBetween(node, 1 - node)!.Began;
        Assert.That(remover.Time.GetElapsedTime(removed, began), Is.Not.InRange(TimeSpan.Zero, handshake));
    }

    [Test]
    public void All_members_use_only_the_new_key_and_go_on_exchanging_messages()
    {
        using var messengers = Encrypted(5);
        List<Received<int>> received = messengers.Collect<int>(3, "numbers");

        KeyRotation rotation = messengers.Cluster.Run(() => messengers[1].RotateKeyAsync(NewKey));

        Assert.That(rotation.Failures, Is.Empty);
        Assert.That(rotation.IsComplete);
        Assert.That(Rings(messengers), Has.All.EqualTo(new[] { NewKey }));
        messengers.Advance(30);
        messengers.Link();
        messengers.Publish(0, "numbers", 1, 2);
        messengers.Advance(1);
        Assert.That(received.Select(message => message.Message), Is.EqualTo(new[] { 1, 2 }));
        Assert.That(messengers.Cluster.AllAgree());
        Assert.That(messengers.Cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void A_rotation_removes_all_former_keys()
    {
        using var messengers = new MessengerFixture(
            2, configure: options => options with { Keyring = new Keyring(new byte[32], new byte[24], new byte[16]) });

        Assert.That(Rotate(messengers).IsComplete);
        Assert.That(Rings(messengers), Has.All.EqualTo(new[] { NewKey }));
    }

    [Test]
    public void A_member_that_has_left_cannot_change_the_key_over_its_open_link([Values] bool hasLeft)
    {
        using var messengers = Encrypted(2);
        if (hasLeft)
        {
            messengers.Cluster.Run(() => messengers[1].Cluster.LeaveAsync());
        }

        messengers.Advance(1);
        Assert.That(messengers[0].LinkCount, Is.EqualTo(1));

        Rotate(messengers, 1);

        Assert.That(Rings(messengers).First(), Is.EqualTo(new[] { hasLeft ? new byte[32] : NewKey }));
    }

    [Test]
    public void A_member_that_cannot_follow_prevents_a_key_change_and_is_named()
    {
        using var messengers = Encrypted(3);
        VirtualNode without = messengers.Cluster.AddNode(configure: WithKeyring);
        messengers.Cluster.Run(() => without.JoinAsync(messengers.Cluster.Nodes[0]));

        KeyRotation rotation = messengers.Cluster.Run(() => messengers[0].RotateKeyAsync(NewKey));

        Assert.That(rotation.Stage, Is.EqualTo(KeyRotationStage.Unchanged));
        Assert.That(rotation.Failures.Select(failure => failure.Member.Name), Is.EqualTo(new[] { "node-3" }));
        Assert.That(Rings(messengers), Has.All.EqualTo(new[] { new byte[32] }));
    }

    [Test]
    public void Two_changes_at_the_same_time_do_not_divide_the_cluster()
    {
        using var messengers = Encrypted(5);
        byte[] otherKey = [.. Enumerable.Repeat((byte)1, 32)];

        Task<KeyRotation>[] rotations =
        [
            messengers.Cluster.Simulator.Start(() => messengers[0].RotateKeyAsync(NewKey)),
            messengers.Cluster.Simulator.Start(() => messengers[4].RotateKeyAsync(otherKey)),
        ];
        messengers.Advance(60);

        Assert.That(rotations.Count(rotation => rotation.Result.Stage == KeyRotationStage.Unchanged), Is.AtLeast(1));
        Assert.That(Rings(messengers).Select(ring => Convert.ToHexString(ring[0])).Distinct().Count(), Is.EqualTo(1));
        Assert.That(messengers.Cluster.AllAgree());
        KeyRotation next = messengers.Cluster.Run(() => messengers[1].RotateKeyAsync(otherKey));
        Assert.That(next.IsComplete);
    }

    [Test]
    public void Repeating_a_failed_key_change_cuts_off_no_member()
    {
        using var messengers = Encrypted(3);
        Keyring[] keyrings = [.. messengers.Messengers.Select(messenger => messenger.Cluster.Context.Options.Keyring!)];

        // The first call came half way: one member does not use the key yet.
        Array.ForEach(keyrings, keyring => keyring.Add(NewKey));
        Array.ForEach(keyrings[..2], keyring => keyring.Use(NewKey));
        VirtualNode without = messengers.Cluster.AddNode(configure: options => options with { Keyring = new Keyring(NewKey, new byte[32]) });
        messengers.Cluster.Run(() => without.JoinAsync(messengers.Cluster.Nodes[0]));

        KeyRotation rotation = messengers.Cluster.Run(() => messengers[0].RotateKeyAsync(NewKey));
        messengers.Advance(60);

        Assert.That(rotation.Failures.Select(failure => failure.Member.Name), Is.EqualTo(new[] { "node-3" }));
        Assert.That(messengers.Cluster.AllAgree(), string.Join(", ", messengers.Cluster.Nodes.Select(node => node.Cluster.AliveCount)));
    }

    [Test]
    public void A_member_that_joins_during_a_change_is_not_cut_off()
    {
        using var messengers = Encrypted(3);
        messengers.Advance(2);
        messengers.Cluster.Nodes[2].Pause();
        Task<KeyRotation> rotation = messengers.Cluster.Simulator.Start(() => messengers[0].RotateKeyAsync(NewKey));
        messengers.Advance(0.5);
        VirtualNode late = messengers.Cluster.AddNode(configure: WithKeyring);
        messengers.Cluster.Run(() => late.JoinAsync(messengers.Cluster.Nodes[0]));
        messengers.Messengers.Add(messengers.StartMessenger(late));
        messengers.Advance(0.5);

        messengers.Cluster.Nodes[2].Resume();
        messengers.Advance(60);

        Assert.That(rotation.Result.IsComplete, string.Join(", ", rotation.Result.Failures.Select(failure => failure.Message)));
        Assert.That(messengers.Cluster.AllAgree(), string.Join(", ", messengers.Cluster.Nodes.Select(node => node.Cluster.AliveCount)));
    }

    [Test]
    public void A_cluster_without_encryption_has_no_key_to_change()
    {
        using var messengers = new MessengerFixture(1);
        Assert.That(
            () => messengers.Cluster.Run(() => messengers[0].RotateKeyAsync(NewKey)), Throws.InvalidOperationException.With.Message.Contains("not encrypted"));
    }

    [Test]
    public void A_cluster_that_still_accepts_plain_messages_does_not_change_its_key()
    {
        using var messengers = Encrypted(2);
        messengers.Add(seed: 0, options => WithKeyring(options) with { VerifyIncoming = false });

        Assert.That(() => Rotate(messengers, 2), Throws.InvalidOperationException);
        Assert.That(Rotate(messengers).Failures.Single().Member.Name, Is.EqualTo("node-2"));
    }

    [Test]
    public void A_node_that_sends_plain_messages_does_not_change_its_key()
    {
        using var messengers = new MessengerFixture(1, configure: options => WithKeyring(options) with { VerifyOutgoing = false });

        Assert.That(() => Rotate(messengers), Throws.InvalidOperationException);
        Assert.That(Rings(messengers).Single(), Is.EqualTo(new[] { new byte[32] }));
    }

    [Test]
    public void A_failed_member_is_named_as_absent_even_to_a_new_node()
    {
        using var messengers = Encrypted(3);
        using IDisposable partition = messengers.CutOff(2);
        messengers.Advance(120);
        messengers.Add(seed: 0, WithKeyring);

        Assert.That(Rotate(messengers, 3).Absent, Is.EqualTo(["node-2"]));
    }

    [Test]
    public void A_member_that_has_just_joined_elsewhere_gets_the_key()
    {
        using var messengers = Encrypted(8);
        messengers.Advance(10);
        messengers.Add(seed: 5, WithKeyring);

        Assert.That(Rotate(messengers).IsComplete);
        Assert.That(Rings(messengers), Has.All.EqualTo(new[] { NewKey }));
    }

    [Test]
    public void A_new_node_that_repeats_a_failed_change_takes_the_key_from_no_member()
    {
        using var messengers = Encrypted(3);
        messengers.Messengers.ForEach(messenger => messenger.Cluster.Context.Options.Keyring!.Add(NewKey));
        messengers[0].Cluster.Context.Options.Keyring!.Use(NewKey);
        messengers.Add(seed: 2, WithKeyring);
        messengers.Add(seed: 2, WithKeyring);
        messengers.Cluster.Nodes[3].Crash();

        Assert.That(Rotate(messengers, 4).Stage, Is.EqualTo(KeyRotationStage.Unchanged));
        Assert.That(Rings(messengers).Take(3), Has.All.Contains(NewKey));
    }

    [Test]
    public void Requests_and_owned_entries_outlast_a_change_of_the_key()
    {
        using var messengers = Encrypted(3);
        ReplicatedMap<int> presence = messengers[2].Map<int>("presence");
        messengers.Cluster.Run(async () => await messengers[1].Map<int>("presence").SetOwnedAsync("user", 1));
        var answer = new TaskCompletionSource<int>();
        messengers[1].Answer<int, int>(async (_, _, _) => await answer.Task);
        Task<int> asking = messengers.Cluster.Simulator.Start(() => messengers[2].AskAsync<int, int>(messengers[1].Cluster.LocalMember, 0));

        Assert.That(Rotate(messengers).IsComplete);

        Assert.That(messengers.Cluster.RunUntil(() => presence.Count == 0 || asking.IsCompleted, TimeSpan.FromSeconds(6)), Is.False);
    }

    [Test]
    public void A_member_that_has_left_is_told_that_a_change_has_cut_it_off()
    {
        using var messengers = Encrypted(3);
        List<Received<int>> received = messengers.Collect<int>(2, "numbers");
        messengers.Cluster.Run(() => messengers[2].Cluster.LeaveAsync());
        messengers.Advance(1);

        Rotate(messengers);
        messengers.Publish(0, "numbers", 1);
        messengers.Advance(40);

        Assert.That(received.Select(message => message.IsEstimate), Is.EqualTo([true]));
    }

    [Test]
    public void A_member_cannot_take_over_a_change_by_hand([Values(0, 1, 2)] int furtherKeys)
    {
        using var messengers = Encrypted(2);
        Keyring honest = messengers[0].Cluster.Context.Options.Keyring!;
        byte[][] further = [.. Enumerable.Range(0, furtherKeys).Select(_ => Keyring.GenerateKey())];
        Array.ForEach(further, key => honest.Add(key));
        honest.Add(NewKey);
        honest.Use(NewKey);

        messengers.Cluster.Run(() => messengers[1].RotateKeyAsync(Keyring.GenerateKey()));

        Assert.That(honest.GetKeys(), Is.EqualTo((byte[][])[NewKey, new byte[32], .. further]));
    }

    [Test]
    public void A_link_outlasts_a_removal_while_primary_keys_differ_for_a_moment()
    {
        using var messengers = new MessengerFixture(2, configure: options => options with { Keyring = new Keyring(new byte[32], NewKey, new byte[16]) });
        Keyring[] rings = [.. messengers.Messengers.Select(messenger => messenger.Cluster.Context.Options.Keyring!)];

        rings[0].Use(NewKey);
        rings[0].Remove(new byte[16]);

        Assert.That(messengers.Cluster.RunUntil(() => messengers[0].LinkCount == 0, TimeSpan.FromSeconds(1)), Is.False);
        rings[1].Use(NewKey);
        Assert.That(messengers.Cluster.RunUntil(() => messengers[0].LinkCount == 0, TimeSpan.FromSeconds(10)), Is.False);
    }

    [Test]
    [Category("Medium")]
    public void A_member_that_comes_back_during_a_rotation_gets_the_key_or_is_named([Range(1006, 1096, 15)] int milliseconds)
    {
        using var messengers = new MessengerFixture(4, configure: options => options with { Keyring = new Keyring(new byte[32]) });
        VirtualCluster cluster = messengers.Cluster;
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(20)) };
        messengers.Advance(5);
        cluster.Nodes[3].Pause();
        Assert.That(cluster.RunUntil(() => messengers[0].Cluster.AliveCount == 3, TimeSpan.FromSeconds(60)));
        messengers.Advance(1);

        Task<KeyRotation> rotating = cluster.Simulator.Start(() => messengers[0].RotateKeyAsync(Keyring.GenerateKey()));
        messengers.Advance(milliseconds / 1000.0);
        cluster.Nodes[3].Resume();
        messengers.Advance(90);

        KeyRotation rotation = cluster.Run(() => rotating);
        Assert.That(rotation.Absent.Union(rotation.Failures.Select(failure => failure.Member.Name)), Is.EqualTo(cluster.AllAgree() ? [] : new[] { "node-3" }));
    }

    [Test]
    public void A_member_says_why_it_refuses_a_change()
    {
        using var messengers = new MessengerFixture(2, configure: options => options with { Keyring = new Keyring(new byte[32]) });
        _ = messengers.Cluster.Simulator.Start(() => messengers[0].RotateKeyAsync(Keyring.GenerateKey()));
        messengers.Advance(0.1);

        KeyRotation second = messengers.Cluster.Run(() => messengers[1].RotateKeyAsync(NewKey));

        Assert.That(second.Failures, Has.Count.EqualTo(2).And.All.Message.Contains("follows a change to another key"));
    }

    [Test]
    public void No_refusal_of_a_change_and_no_log_shows_a_key([Values("by hand", "under way", "left")] string cause)
    {
        byte[][] keys = [Keyring.GenerateKey(), Keyring.GenerateKey(), NewKey];
        using var log = new RecordedLog();
        using var messengers = new MessengerFixture(2, configure: options => options with { Keyring = new(keys[0]), LoggerFactory = log });
        Keyring refusing = messengers[0].Cluster.Context.Options.Keyring!;
        switch (cause)
        {
            case "by hand":
                refusing.Add(keys[1]);
                refusing.Use(keys[1]);
                break;
            case "under way":
                _ = messengers.Cluster.Simulator.Start(() => messengers[0].RotateKeyAsync(keys[1]));
                break;
            default:
                messengers.Cluster.Run(() => messengers[1].Cluster.LeaveAsync());
                break;
        }

        messengers.Advance(0.1);
        KeyRotation rotation = Rotate(messengers, 1);

        string told = $"{string.Join('\n', rotation.Failures)} {log.Transcript}";
        string[] forms = [.. keys.Select(key => Convert.ToBase64String(key)), .. keys.Select(key => Convert.ToHexString(key))];
        Assert.That(rotation.Failures, Is.Not.Empty);
        Assert.That(forms.Where(form => told.Contains(form, StringComparison.OrdinalIgnoreCase)), Is.Empty);
    }

    private static KeyRotation Rotate(MessengerFixture messengers, int node = 0) => messengers.Cluster.Run(() => messengers[node].RotateKeyAsync(NewKey));

    private static MessengerFixture Encrypted(int nodes) => new(nodes, configure: WithKeyring);

    private static GossipOptions WithKeyring(GossipOptions options) => options with { Keyring = new Keyring(new byte[32]) };

    private static IEnumerable<IReadOnlyList<byte[]>> Rings(MessengerFixture messengers) =>
        messengers.Messengers.Select(messenger => messenger.Cluster.Context.Options.Keyring!.GetKeys());
}
