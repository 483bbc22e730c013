using System.Net;
using System.Text;
using Gossip.UserMessages.Inbox;
using Gossip.Wire;

namespace Gossip.Tests.UserMessages.Inbox;

/// <summary>A message is a letter for its key and a digit for its order, or a word without a key.</summary>
public sealed class UnreadMessagesTests
{
    [Test]
    public void All_values_stay_until_older_ones_are_to_be_skipped()
    {
        UnreadMessages unread = Holding(10, "a1 b1 a2");

        Assert.That(TakeAll(unread), Is.EqualTo("a1 b1 a2"));
    }

    [Test]
    public void Skipping_keeps_the_last_values_and_the_order_of_arrival()
    {
        UnreadMessages unread = Holding(10, "a1 b1 one a2 two");

        unread.SkipOlderValues();
        Add(unread, "b2 three");

        Assert.That((TakeAll(unread), unread.TakeSkipped()), Is.EqualTo(("one a2 two b2 three", 2)));
    }

    [Test]
    public void Skipping_ends_when_all_messages_are_taken()
    {
        UnreadMessages unread = Holding(10, "a1");
        unread.SkipOlderValues();
        TakeAll(unread);

        Add(unread, "a2 a3");

        Assert.That(TakeAll(unread), Is.EqualTo("a2 a3"));
    }

    [Test]
    public void A_new_value_takes_the_room_of_the_old_one()
    {
        UnreadMessages unread = Holding(2, "a1 one");
        unread.SkipOlderValues();

        Add(unread, "a2 b1");

        Assert.That(TakeAll(unread), Is.EqualTo("one a2"));
    }

    [Test]
    public void A_key_that_changes_faster_than_the_reader_reads_gets_its_turn()
    {
        UnreadMessages unread = Holding(10, "a1 one two");
        unread.SkipOlderValues();
        List<string> read = [];

        for (int order = 2; order < 6; order++)
        {
            Add(unread, $"a{order} more");
            read.Add(TextOf(unread.TryTake()!));
        }

        Assert.That(read, Is.EqualTo(["one", "two", "a2", "more"]));
        Assert.That(TakeAll(unread), Does.EndWith("a5 more"));
    }

    private static UnreadMessages Holding(int depth, string messages)
    {
        var unread = new UnreadMessages(depth, maximumBytes: 1 << 20);
        Add(unread, messages);
        return unread;
    }

    private static void Add(UnreadMessages unread, string messages)
    {
        foreach (string text in messages.Split(' '))
        {
            var message = new UserMessage(Encoding.UTF8.GetBytes(text), new IPEndPoint(IPAddress.Loopback, 1), Delivery.BestEffort)
            {
                BroadcastKey = text is [char key, char order] ? new BroadcastKey(key, order) : null,
            };
            unread.TryAdd(message, TimeSpan.Zero, isRead: true);
        }
    }

    private static string TakeAll(UnreadMessages unread) =>
        string.Join(' ', Enumerable.Range(0, unread.Count).Select(_ => TextOf(unread.TryTake()!)));

    private static string TextOf(UserMessage message) => Encoding.UTF8.GetString(message.Payload.Span);
}
