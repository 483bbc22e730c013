using Gossip.InteropTests.Processes;

namespace Gossip.InteropTests.Go;

/// <summary>
/// What the members do for each other when a ping stays without answer. A busy machine can make any single probe fail, so suspicions outlast the
/// test here, and each test waits for a series of probes that is impossible without the help.
/// </summary>
internal sealed class ProbeTests : MemberlistTest
{
    private const int LongestSuspicion = 255;

    private static readonly string[] s_patientPeer = ["--suspicion-multiplier", $"{LongestSuspicion}"];

    private static readonly TimeSpan s_severalProbes = 2 * Patience.Limit;

    [Test]
    public async Task A_stream_ping_keeps_a_node_alive_when_its_packets_are_lost()
    {
        var transport = new OneWayTransport();
        (GossipNode node, MemberlistPeer peer) = await StartNodeWithPeerAsync(options => Patient(options) with { Transport = transport }, s_patientPeer);

        transport.Mute(peer.Name);

        await Eventually.Async(
            () => peer.Process.Errors.ToList().Reverse()
                .TakeWhile(line => !line.Contains($"Suspect {node.Name}", StringComparison.Ordinal))
                .Count(line => line.Contains($"Was able to connect to {node.Name} ", StringComparison.Ordinal)) >= 3,
            s_severalProbes,
            "three probes in a row are answered over a stream, without a suspicion");
    }

    [Test]
    public async Task A_node_pings_an_unreachable_member_through_a_memberlist_peer()
    {
        var transport = new OneWayTransport();
        (GossipNode node, MemberlistPeer relay) = await StartNodeWithPeerAsync(
            options => Patient(options) with { Transport = transport, AllowStreamPing = _ => false }, s_patientPeer);
        MemberlistPeer other = await StartPeerAsync("other", [.. s_patientPeer, "--join", relay.Address]);
        await SeeEachOtherAsync(node, other, s_severalProbes);

        transport.Mute(other.Name);
        var probes = new EventLog<string>();
        using var metrics = MetricRecorder.OfNode(node.Name, "gossip.probes", probe => probes.Add(probe.Tag("gossip.outcome")));

        // Every other probe is of the member that hears nothing; without help three of six would fail.
        await Eventually.Async(
            () => probes.ToList().TakeLast(6).Count(outcome => outcome is "acknowledged" or "acknowledged_late") == 6 && transport.MutedPackets >= 3,
            s_severalProbes,
            "six probes in a row are acknowledged");
    }

    /// <summary>Three relays, since a memberlist that looks for one among few members does not always find it.</summary>
    [Test]
    public async Task A_memberlist_peer_pings_an_unreachable_member_through_a_node()
    {
        var transport = new OneWayTransport();
        GossipNode mute = await StartNodeAsync("mute", options => Patient(options) with { Transport = transport });
        MemberlistPeer peer = await StartPeerAsync("peer", [.. s_patientPeer, "--no-stream-pings", "--join", mute.Address]);
        GossipNode[] relays = await Task.WhenAll(Enumerable.Range(1, 3).Select(i => StartNodeAsync($"relay-{i}", Patient)));
        await Task.WhenAll(relays.Select(relay => relay.JoinAsync(peer)));
        await Task.WhenAll(relays.Append(mute).Select(node => SeeEachOtherAsync(node, peer, s_severalProbes)));

        transport.Mute(peer.Name);

        // Without help, each failed ping is followed by a suspicion.
        await Eventually.Async(
            () => CountLogged(peer, " ping: mute (timeout reached)") - CountLogged(peer, "Suspect mute has failed") >= 2,
            s_severalProbes,
            "the peer does not suspect the node though its ping failed");
    }

    /// <summary>
    /// A probe of a dead member fails; the nack of the helper tells the prober that this is not its own fault.
    /// </summary>
    [Test]
    public async Task A_nack_keeps_a_memberlist_peer_healthy_when_it_probes_a_dead_member()
    {
        (GossipNode node, MemberlistPeer peer) = await StartNodeWithPeerAsync(options => Patient(LanRules.WaitForSuspicions(options)), s_patientPeer);
        MemberlistPeer victim = await StartPeerAsync("victim", [.. s_patientPeer, "--join", node.Address]);
        await Task.WhenAll(peer.WaitForAsync("joined", victim.Name, s_severalProbes), node.WaitForAsync<MemberJoined>(victim.Name, s_severalProbes));

        await victim.Process.KillAsync();

        int failedProbes = 0;
        await Eventually.Async(
            async () => failedProbes < (failedProbes = CountLogged(peer, "Suspect victim has failed")) && await peer.HealthScoreAsync() == 0,
            s_severalProbes,
            "the peer's health score stays 0 after a failed probe");
    }

    private static GossipOptions Patient(GossipOptions options) => options with { SuspicionMultiplier = LongestSuspicion };

    private static int CountLogged(MemberlistPeer peer, string text) =>
        peer.Process.Errors.ToList().Count(line => line.Contains(text, StringComparison.Ordinal));
}
