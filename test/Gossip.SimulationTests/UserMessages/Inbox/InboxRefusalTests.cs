using Gossip.Wire;

namespace Gossip.SimulationTests.UserMessages.Inbox;

/// <summary>A sender repeats a message only if the refusal is for that very message.</summary>
public sealed class InboxRefusalTests
{
    [Test]
    public void The_refusal_of_one_message_fits_no_other()
    {
        DirectHeader?[] others = [null, new(9, 2, 3, 1), new(1, 9, 3, 1), new(1, 2, 9, 1)];

        Assert.That(others.Select(ErrorMessage.InboxFull), Has.None.EndsWith(ErrorMessage.InboxFull(new DirectHeader(1, 2, 3, 1))));
    }

    [Test]
    public void Without_a_key_the_refusal_is_that_of_earlier_versions() =>
        Assert.That(ErrorMessage.InboxFull(null), Is.EqualTo("The message was refused: too many messages are waiting to be received."));
}
