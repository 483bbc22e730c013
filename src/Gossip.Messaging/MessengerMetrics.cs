using System.Diagnostics.Metrics;
using Gossip.Messaging.Links;
using Gossip.Messaging.Topics;

namespace Gossip.Messaging;

/// <summary>The meter "Gossip.Messaging" of one messenger. Its instruments read numbers that are counted anyway, so they cost nothing until a tool looks.</summary>
internal static class MessengerMetrics
{
    public const string MeterName = "Gossip.Messaging";

    public static Meter Create(GossipOptions node) =>
        new(new MeterOptions(MeterName) { Tags = [new("gossip.node", node.NodeName), .. node.MetricTags] });

    public static void AddTo(Meter meter, Peers peers, TopicExchange topics)
    {
        meter.CreateObservableUpDownCounter("gossip.messaging.links", () => peers.LinkCount, "{link}", "Members that messages can be exchanged with.");
        meter.CreateObservableCounter("gossip.messaging.published", () => topics.PublishedCount, "{message}", "Messages that this node published.");
        meter.CreateObservableCounter("gossip.messaging.received", () => topics.ReceivedCount, "{message}", "Messages that arrived from other members.");
        meter.CreateObservableCounter("gossip.messaging.missed", () => topics.MissedCount, "{message}", "Messages of other members that were lost on the way.");
        meter.CreateObservableCounter("gossip.messaging.gaps", () => topics.GapCount, "{gap}", "Times that an unknown number of messages may have been lost.");
    }
}
