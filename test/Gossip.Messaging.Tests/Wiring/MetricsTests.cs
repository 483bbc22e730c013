using System.Diagnostics.Metrics;
using Gossip.Messaging.Wiring;

namespace Gossip.Messaging.Tests.Wiring;

public sealed class MetricsTests
{
    [Test]
    public void Links_and_messages_are_counted()
    {
        // Other messengers in this process are measured too.
        var mine = new KeyValuePair<string, object?>("test", nameof(MetricsTests));
        using var messengers = new MessengerFixture(3, options: GossipOptions.Lan() with { MetricTags = [mine] });
        messengers.Collect<int>(1, "numbers");
        messengers.Publish(0, "numbers", 1, 2, 3);
        messengers.Cluster.Run(async () => await messengers[0].Map<int>("map").SetExpiringAsync("a", 1, new MapExpiry { After = TimeSpan.FromSeconds(0.5) }));
        messengers.Cluster.Run(async () => await messengers[0].Map<int>("map").SetAsync("b", 2));
        messengers.Advance(1);

        var measured = new Dictionary<(string Instrument, object? Node), long>();
        using var metrics = new MetricRecorder(
            instrument => instrument.Meter.Name == MessengerMetrics.MeterName && instrument.Meter.Tags!.Contains(mine),
            measurement => Add(measurement.Instrument, (long)measurement.Value));
        metrics.Observe();

        Assert.That(measured, Does.ContainKey(("gossip.messaging.links", (object?)"node-0")));
        Assert.That(measured[("gossip.messaging.links", "node-0")], Is.EqualTo(2));
        Assert.That(measured[("gossip.messaging.published", "node-0")], Is.EqualTo(3));
        Assert.That(measured[("gossip.messaging.received", "node-1")], Is.EqualTo(3));
        Assert.That(measured[("gossip.messaging.missed", "node-1")], Is.Zero);
        Assert.That(measured[("gossip.map.entries", "node-0")], Is.EqualTo(1));
        Assert.That(measured[("gossip.map.expired", "node-0")], Is.EqualTo(1));
        Assert.That(measured[("gossip.map.memory", "node-0")], Is.EqualTo(messengers[0].GetStatistics().MapDetails[0].Bytes).And.Positive);
        Assert.That(measured[("gossip.map.behind", "node-0")] + measured[("gossip.map.evicted", "node-0")], Is.Zero);
        Assert.That(measured[("gossip.map.refused", "node-0")], Is.Zero, "an alert needs the series before the first event");

        void Add(Instrument instrument, long value) =>
            measured[(instrument.Name, instrument.Meter.Tags?.FirstOrDefault(tag => tag.Key == "gossip.node").Value)] = value;
    }
}
