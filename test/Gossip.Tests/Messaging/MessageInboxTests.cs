using System.Net;
using Gossip.Messaging;

namespace Gossip.Tests.Messaging;

public sealed class MessageInboxTests
{
    private static readonly IPEndPoint Source = new(IPAddress.Loopback, 7946);

    [Test]
    public void The_inbox_limits_messages_and_bytes()
    {
        var inbox = new MessageInbox(maximumCount: 3, maximumBytes: 100);

        Assert.That(inbox.TryPost(Message(60)));
        Assert.That(inbox.TryPost(Message(41)), Is.False);
        Assert.That(inbox.TryPost(Message(20)));
        Assert.That(inbox.TryPost(Message(20)));
        Assert.That(inbox.TryPost(Message(0)), Is.False);
        Assert.That(inbox.Count, Is.EqualTo(3));
    }

    [Test]
    public async Task Taking_a_message_makes_room_for_a_waiting_sender()
    {
        var inbox = new MessageInbox(maximumCount: 1, maximumBytes: 100);
        inbox.TryPost(Message(1));
        Task waiting = inbox.PostAsync(Message(2), CancellationToken.None);
        Assert.That(waiting.IsCompleted, Is.False);

        Assert.That(inbox.TryTake()!.Payload.Length, Is.EqualTo(1));

        await waiting.WaitAsync(Patience.Limit);
        Assert.That(inbox.TryTake()!.Payload.Length, Is.EqualTo(2));
        Assert.That(inbox.TryTake(), Is.Null);
    }

    [Test]
    public async Task Every_waiting_sender_gets_its_turn()
    {
        var inbox = new MessageInbox(maximumCount: 1, maximumBytes: 1_000);
        Task[] posts = [.. Enumerable.Range(1, 50).Select(length => inbox.PostAsync(Message(length), CancellationToken.None))];
        var taken = new List<int>();
        while (taken.Count < 50 && await inbox.WaitAsync(CancellationToken.None))
        {
            if (inbox.TryTake() is { } message)
            {
                taken.Add(message.Payload.Length);
            }
        }

        await Task.WhenAll(posts);
        Assert.That(taken, Is.EqualTo(Enumerable.Range(1, 50)));
    }

    [Test]
    public async Task Later_senders_do_not_overtake_a_waiting_one()
    {
        var inbox = new MessageInbox(maximumCount: 1, maximumBytes: 100);
        inbox.TryPost(Message(1));
        Task first = inbox.PostAsync(Message(2), CancellationToken.None);
        Task second = inbox.PostAsync(Message(3), CancellationToken.None);

        for (int length = 1; length <= 2; length++)
        {
            Assert.That(inbox.TryTake()!.Payload.Length, Is.EqualTo(length));
            Assert.That(inbox.TryPost(Message(9)), Is.False, "the room is that of who waits");
        }

        await Task.WhenAll(first, second);
        Assert.That(inbox.TryTake()!.Payload.Length, Is.EqualTo(3));
        Assert.That(inbox.TryPost(Message(9)));
    }

    [Test]
    public async Task A_cancelled_large_message_lets_smaller_ones_in()
    {
        var inbox = new MessageInbox(maximumCount: 3, maximumBytes: 100);
        inbox.TryPost(Message(60));
        using var cancellation = new CancellationTokenSource();
        Task large = inbox.PostAsync(Message(80), cancellation.Token);
        Task small = inbox.PostAsync(Message(20), CancellationToken.None);
        Assert.That(small.IsCompleted, Is.False);

        cancellation.Cancel();

        Assert.CatchAsync<OperationCanceledException>(() => large);
        await small;
        Assert.That(inbox.Count, Is.EqualTo(2));
    }

    [Test]
    public void A_cancelled_wait_leaves_nothing_behind()
    {
        var inbox = new MessageInbox(maximumCount: 1, maximumBytes: 100);
        inbox.TryPost(Message(1));
        using var cancellation = new CancellationTokenSource();
        Task waiting = inbox.PostAsync(Message(2), cancellation.Token);

        cancellation.Cancel();

        Assert.CatchAsync<OperationCanceledException>(() => waiting);
        inbox.TryTake();
        Assert.That(inbox.TryTake(), Is.Null);
    }

    [Test]
    public async Task Waiting_messages_are_read_after_a_failure_before_it_is_thrown()
    {
        var inbox = new MessageInbox(maximumCount: 2, maximumBytes: 100);
        inbox.TryPost(Message(1));
        inbox.Complete(new InvalidOperationException("the node failed"));

        Assert.That(await inbox.WaitAsync(CancellationToken.None));
        Assert.That(inbox.TryTake(), Is.Not.Null);
        Assert.ThrowsAsync<InvalidOperationException>(async () => await inbox.WaitAsync(CancellationToken.None));
    }

    private static UserMessage Message(int length) => new(new byte[length], Source, Delivery.Reliable);
}
