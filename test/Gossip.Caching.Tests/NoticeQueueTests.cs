using Gossip.Caching.Notices;

namespace Gossip.Caching.Tests;

/// <summary>The notices of callers that cannot wait.</summary>
public sealed class NoticeQueueTests
{
    [TestCase(1, "a b c d")]
    [TestCase(9 << 20, "a everything d")]
    public async Task Notices_wait_in_order_and_too_many_become_one(int length, string expected)
    {
        var room = new Gate();
        List<string> sent = [];
        var queue = new NoticeQueue(async notice => sent.Add(await room.PassAsync(notice.Topic)), new Notice("everything", []));

        Array.ForEach(["a", "b", "c", "d"], topic => queue.Add(new Notice(topic, new byte[length])));
        Task draining = queue.DrainAsync(CancellationToken.None);
        Assert.That(draining.IsCompleted, Is.False);
        room.Open();
        await draining.WaitAsync(Patience.Limit);

        Assert.That(string.Join(' ', sent), Is.EqualTo(expected));
        queue.Add(new Notice("immediately", []));
        Assert.That(sent[^1], Is.EqualTo("immediately"));
    }
}
