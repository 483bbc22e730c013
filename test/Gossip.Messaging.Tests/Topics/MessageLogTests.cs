using Gossip.Messaging.Topics;

namespace Gossip.Messaging.Tests.Topics;

public sealed class MessageLogTests
{
    [Test]
    public void Messages_stay_unchanged_while_the_log_reuses_its_memory([Values(1, 2)] int seed)
    {
        var random = new Random(seed);
        var log = new MessageLog(1 << 20, TimeProvider.System);
        var topic = new LocalTopic("bytes", id: 1, firstNumber: 1);
        List<byte[]> added = [];
        List<(long Position, ReadOnlyMemory<byte> Bytes)> read = [];

        for (ulong number = 1; number <= 500; number++)
        {
            added.Add(new byte[random.Next(1, 40_000)]);
            random.NextBytes(added[^1]);
            log.Add(topic, number, added[^1], TimeProvider.System.GetTimestamp());
            read.Add((log.Start, log.Read(log.Start)));
        }

        Assert.That(log.Start, Is.GreaterThan(400));
        Assert.That(read.Count(message => !message.Bytes.Span.SequenceEqual(added[(int)message.Position])), Is.Zero, $"seed {seed}");
    }
}
