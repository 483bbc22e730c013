using Gossip.Pings;
using Gossip.UserMessages.Broadcasts;

namespace Gossip.Tests.UserMessages.Broadcasts;

public sealed class BroadcastNumbersTests
{
    [Test]
    public void An_entry_remembers_64_broadcasts_and_old_entries_are_forgotten()
    {
        var numbers = new BroadcastNumbers(Instances.Numbers(seed: 1), capacity: 10);

        ulong[] drawn = [.. Enumerable.Range(0, 30 * 64).Select(_ => numbers.Next())];

        Assert.That(drawn.Distinct().Count(), Is.EqualTo(drawn.Length));
        Assert.That(drawn[^(10 * 64)..].All(numbers.Contains));
        Assert.That(drawn[..(10 * 64)].Any(numbers.Contains), Is.False);
    }

    [Test]
    public void The_block_of_a_slow_sender_is_remembered_while_it_is_in_use()
    {
        var numbers = new BroadcastNumbers(Instances.Numbers(seed: 1), capacity: 4);

        for (ulong slow = 64; slow < 128; slow++)
        {
            Assert.That(numbers.Add(slow) && numbers.Add(slow * 1000));
        }

        Assert.That(numbers.Add(64), Is.False);
    }
}
