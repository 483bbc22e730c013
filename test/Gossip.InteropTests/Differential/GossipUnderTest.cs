using System.Buffers;
using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Transports;

namespace Gossip.InteropTests.Differential;

/// <summary>
/// A whole Gossip node in virtual time, seen only through its transport and its public API. As in <see cref="MemberlistUnderTest"/>, no
/// probe, suspicion or check of an address times out.
/// </summary>
internal sealed class GossipUnderTest : IDisposable
{
    /// <summary>Longer than the node takes to gossip an update and to push it.</summary>
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);

    private readonly VirtualCluster _cluster;
    private readonly VirtualNode _node;
    private readonly InMemoryTransport _observer;

    public GossipUnderTest(int seed, ProtocolRules rules)
    {
        _cluster = new VirtualCluster(seed, GossipOptions.Lan() with
        {
            Rules = rules,
            EnableCompression = false,
            ProbeInterval = TimeSpan.FromHours(1),
            ProbeTimeout = TimeSpan.FromMinutes(30),
            PushPullInterval = TimeSpan.Zero,
            HealInterval = TimeSpan.Zero,

            // Every update reaches every member at the first tick, also if a probe has carried it before.
            GossipInterval = TimeSpan.FromMilliseconds(1),
            GossipNodes = Cast.Others.Count + 1,
            RetransmitMultiplier = Cast.Others.Count + 2,
            Limits = new() { AwarenessMaximumMultiplier = 255 },
        });
        _node = _cluster.AddNode(Cast.Self, endPoint: Cast.SelfAddress);
        _observer = _cluster.Network.CreateTransport(Cast.Observer.Address);
        _cluster.Run(async () => await _observer.StartAsync(CancellationToken.None));
    }

    private static NodeAddress Address => new(Cast.Self, Cast.SelfAddress);

    public Outcome Apply(Update update)
    {
        int eventsBefore = _node.Events.Count;
        int healthBefore = _node.Cluster.HealthScore;
        byte[] message = WireFormat.Encode(update);
        _cluster.Run(async () =>
        {
            if (update.Carrier == Carrier.Packet)
            {
                Assert.That(_observer.TrySendPacket(message, Address));
            }
            else
            {
                await PushPullAsync(message);
            }
        });
        _cluster.Advance(s_step);
        return new Outcome(
            _cluster.Run(() => PushPullAsync(WireFormat.EncodePushPull([], join: false))),
            [.. _node.Events.Skip(eventsBefore).Select(Describe)],
            WireFormat.DecodeGossip(TakePackets()),
            _node.Cluster.HealthScore - healthBefore);
    }

    public void Dispose() => _cluster.Dispose();

    private static string Describe(NodeEvent change)
    {
        string kind = change switch
        {
            MemberJoined => "joined",
            MemberUpdated => "updated",
            MemberLeft { Member.State: MemberState.Left } or MemberFailed { Member.State: MemberState.Failed } => "gone",
            NameConflict => "conflict",
            _ => $"{change}",
        };
        Member member = change.Member;
        return Outcome.Event(kind, member.Name, (change as NameConflict)?.Claimant ?? member.EndPoint, member.MetadataArray);
    }

    private async Task<List<Entry>> PushPullAsync(byte[] message)
    {
        await using Stream stream = await _observer.ConnectAsync(Address, CancellationToken.None);
        await stream.WriteAsync(message);
        var answer = new ArrayBufferWriter<byte>();
        while (true)
        {
            int length = await stream.ReadAsync(answer.GetMemory(4096));
            Assert.That(length, Is.Positive, "the node answers a push/pull");
            answer.Advance(length);
            if (WireFormat.DecodeState(answer.WrittenMemory) is { } members)
            {
                return members;
            }
        }
    }

    private IEnumerable<byte[]> TakePackets()
    {
        while (_observer.Packets.TryRead(out Packet packet))
        {
            byte[] payload = packet.Payload.ToArray();
            packet.Return();
            yield return payload;
        }
    }
}
