using System.Net;
using Gossip.Joining;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A node that advertises a name leaves a stale address, although no member suspects it. A node that works never moves.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class StaleNameTests
{
    private const string Name = "shop.example.com";

    private static readonly TimeSpan s_pushPulls = 2 * GossipOptions.Lan().PushPullInterval;
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(5);
    private static readonly IPAddress s_dead = IPAddress.Parse("10.1.0.99");
    private static readonly IPAddress s_outer = IPAddress.Parse("10.1.0.200");
    private static readonly IPAddress s_inner = IPAddress.Parse("192.168.0.5");

    private readonly List<SimulatedMachine> _machines = [];
    private readonly SimulatedMachine _machine;

    /// <summary>The name gives these in turn.</summary>
    private IPAddress[] _answers = [];
    private int _lookups;
    private bool _doesNextLookupHang;

    public StaleNameTests() => _machine = new SimulatedMachine(_machines).Connect();

    [Test]
    public void A_node_leaves_a_stale_address_when_its_name_is_right([Seed] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode node = Start(cluster, s_dead);
        uint incarnation = node.Cluster.LocalMember.Incarnation;
        cluster.Advance(s_long);
        Assert.That(node.Cluster.LocalMember.Incarnation, Is.EqualTo(incarnation), "its links prevent all suspicions");

        _answers = [_machine.Own];
        cluster.Advance(s_pushPulls);

        Assert.That(ListedAddresses(cluster, node), Is.All.EqualTo(_machine.Own));
        int lookups = _lookups;
        cluster.Advance(s_long);
        Assert.That(_lookups, Is.EqualTo(lookups), "it asks no more");
    }

    [Test]
    public void A_stale_address_is_not_left_for_loopback_or_another_machine(
        [Seed] int seed, [Values("127.0.0.1", "10.1.0.98")] string other)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode node = Start(cluster, s_dead);

        AssertStays(cluster, node, s_dead, answers: [IPAddress.Parse(other)]);
    }

    [Test]
    public void A_lookup_that_hangs_does_not_block_the_one_after_a_suspicion([Seed] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode node = Start(cluster, s_dead);
        _doesNextLookupHang = true;
        Assert.That(cluster.RunUntil(() => !_doesNextLookupHang, s_long));
        _answers = [_machine.Own];

        node.Pause();
        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].StateOf(node) == MemberState.Suspect, s_long));
        node.Resume();
        cluster.Advance(s_long);

        Assert.That(ListedAddresses(cluster, node), Is.All.EqualTo(_machine.Own));
    }

    [Test]
    public void A_node_that_gets_datagrams_does_not_resolve_its_name_again([Seed] int seed, [Values] bool isBehindNat)
    {
        using var cluster = new VirtualCluster(seed);
        _machine.Outer = s_outer;
        Start(cluster, isBehindNat ? s_outer : _machine.Own);

        cluster.Advance(s_long);

        Assert.That(_lookups, Is.EqualTo(1));
    }

    [Test]
    public void A_node_whose_machine_has_the_address_does_not_resolve_its_name_again([Seed] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        _machine.DropsDatagramsAt = IPAddress.Any;
        Start(cluster, _machine.Own);

        cluster.Advance(s_long);

        Assert.That(_lookups, Is.EqualTo(1));
    }

    [Test]
    public void Behind_NAT_a_member_without_datagrams_moves_no_node([Seed] int seed, [Values] bool isRoundRobin)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode node = StartBehindNatWithOwnLinks(cluster);
        _machines[1].DropsDatagramsAt = IPAddress.Any;

        AssertStays(cluster, node, s_outer, answers: isRoundRobin ? [s_outer, s_dead, s_inner] : [s_inner]);
    }

    [Test]
    public void Behind_a_NAT_that_forwards_only_TCP_a_node_stays([Seed] int seed, [Values] bool isRoundRobin)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode node = StartBehindNatWithOwnLinks(cluster);
        _machine.ReachesOwnOuterAddress = true;
        _machine.DropsDatagramsAt = s_outer;

        AssertStays(cluster, node, s_outer, answers: isRoundRobin ? [s_outer, s_dead, s_inner] : [s_inner]);
    }

    [Test]
    public void Behind_such_a_NAT_a_link_that_a_member_has_opened_keeps_the_address([Seed] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        _machine.Add(s_inner, "eth1").Outer = s_outer;
        _machine.DropsDatagramsAt = s_outer;
        VirtualNode node = Start(cluster, s_outer);

        // A newcomer finds that no datagram arrives before the node knows of it.
        VirtualNode newcomer = new SimulatedMachine(_machines).Connect().Start(cluster);
        cluster.Run(() => newcomer.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(s_long);

        AssertStays(cluster, node, s_outer, answers: [s_inner]);
    }

    private static IEnumerable<IPAddress> ListedAddresses(VirtualCluster cluster, VirtualNode node) =>
        cluster.Nodes.Select(other => other.Cluster.Members.Single(member => member.Name == node.Name).EndPoint.Address);

    /// <summary>Starts three members, and then the node, while its name gives an address.</summary>
    private VirtualNode Start(VirtualCluster cluster, IPAddress address)
    {
        for (int i = 0; i < 3; i++)
        {
            new SimulatedMachine(_machines).Connect().Start(cluster);
        }

        cluster.JoinAll();
        _answers = [address];
        var like = new GossipOptions { AdvertiseEndPoint = new DnsEndPoint(Name, 0) };
        VirtualNode node = _machine.Start(cluster, like, resolve: ResolveAsync);
        cluster.Run(() => node.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(s_pushPulls);
        return node;
    }

    /// <summary>The NAT begins to forward only after the node has opened all its links, so that none of them shows that it does.</summary>
    private VirtualNode StartBehindNatWithOwnLinks(VirtualCluster cluster)
    {
        _machine.Add(s_inner, "eth1");
        VirtualNode node = Start(cluster, s_outer);
        _machine.Outer = s_outer;
        return node;
    }

    private void AssertStays(VirtualCluster cluster, VirtualNode node, IPAddress address, IPAddress[] answers)
    {
        int lookups = _lookups;
        _answers = answers;

        cluster.Advance(s_long);

        Assert.That(_lookups - lookups, Is.GreaterThanOrEqualTo(answers.Length), "it has seen each answer");
        Assert.That(ListedAddresses(cluster, node), Is.All.EqualTo(address));
        Assert.That(cluster.Nodes[0].Events.OfType<MemberUpdated>(), Is.Empty, "it has not moved in between");
    }

    private async Task<ResolvedSeed> ResolveAsync(SeedAddress name, CancellationToken cancellationToken)
    {
        if (name.Host == Name && _doesNextLookupHang)
        {
            _doesNextLookupHang = false;
            var never = new TaskCompletionSource();
            using CancellationTokenRegistration ending = cancellationToken.Register(() => never.SetCanceled(cancellationToken));
            await never.Task;
        }

        IPAddress address = name.Host == Name ? _answers[_lookups++ % _answers.Length] : IPAddress.Parse(name.Host);
        return new ResolvedSeed([new SeedTarget(new NodeAddress("", new IPEndPoint(address, name.Port)))], []);
    }
}
