using Gossip.Diagnostics;
using Gossip.Load;
using Gossip.Members;
using Gossip.Tests.Members;
using Gossip.Transports;

namespace Gossip.Tests.Diagnostics;

/// <summary>A node to look at, with a different number wherever there is one.</summary>
internal static class Some
{
    public static NodeGauges Gauges()
    {
        MemberTable table = new RuleFixture().With("b").With("c", MemberState.Suspect).With("d", MemberState.Failed).Table;
        table.Publish();
        return new NodeGauges
        {
            Members = () => table.Snapshot,
            LostMembers = () => 1,
            StreamOnlyMembers = () => 2,
            Reachability = () => PacketReachability.PartlyBlocked,
            JoinState = () => JoinState.Joining,
            HealthScore = () => 3,
            Queues = [new QueueGauge("bounded", () => 4, Capacity: 10), new QueueGauge("unbounded", () => 5)],
            InboxAge = () => 12,
            WorkBudget = () => 1,
            StateSizes = () => [new(13, MetricTags.Sent), new(14, MetricTags.Received)],
            Pings = () => 6,
            IndirectPings = () => 7,
            Streams = () => 8,
            Links = () => 8,
            Watches = () => 4,
            StreamMemory = () => 9,
            PushPulls = () => 10,
            Transport = () => new TransportStatistics
            {
                PacketsReceived = 1,
                PacketsDropped = 2,
                ReceiveErrors = 3,
                PacketsSent = 4,
                SendErrors = 5,
                ConnectionsAccepted = 6,
                ConnectionsRefused = 7,
                AcceptErrors = 8,
            },
        };
    }
}
