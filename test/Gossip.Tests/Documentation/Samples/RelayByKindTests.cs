using System.Net;

namespace Gossip.Tests.Documentation.Samples;

/// <summary>The relay of the page on porting, with messages as Go sends them: without a number, and not marked as direct.</summary>
public sealed class RelayByKindTests
{
    [TestCase(1, RelayDecision.DeliverAndRelay, RelayDecision.Discard)]
    [TestCase(2, RelayDecision.Deliver, RelayDecision.Deliver)]
    public void The_first_byte_decides_about_a_message_and_its_repeat(byte kind, RelayDecision first, RelayDecision repeat)
    {
        var relay = new RelayByKind();

        RelayDecision[] decisions = [relay.Decide(Message(kind)), relay.Decide(Message(kind))];

        Assert.That(decisions, Is.EqualTo(new[] { first, repeat }));
    }

    [Test]
    public void An_own_broadcast_that_comes_back_is_discarded()
    {
        var relay = new RelayByKind();

        relay.Broadcasting(Message(kind: 1).Payload.Span);

        Assert.That(relay.Decide(Message(kind: 1)), Is.EqualTo(RelayDecision.Discard));
    }

    private static UserMessage Message(byte kind) =>
        new(new byte[] { kind, 7 }, new IPEndPoint(IPAddress.Loopback, 7946), Delivery.BestEffort);
}
