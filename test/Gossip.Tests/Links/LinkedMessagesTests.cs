using Gossip.Diagnostics;
using Gossip.Links;
using Gossip.Members;
using Gossip.Tests.Members;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Links;

internal sealed class LinkedMessagesTests
{
    [TestCase(true, 2000)]
    [TestCase(false, 256)]
    public void Only_a_member_whose_greeting_allows_it_gets_a_whole_burst(bool takesBursts, int inFlight)
    {
        GossipOptions options = GossipOptions.Lan() with { TimeProvider = new FakeTimeProvider() };
        var local = new LocalNode("a", RuleFixture.At("a"), [], RuleFixture.Versions);
        var node = new NodeContext(options, local, new MemberTable(capacity: 1), new NodeDiagnostics(options));
        using var frames = new FrameStream(Stream.Null, cipher: null);
        var link = new MemberLink(node, new Member("b", RuleFixture.At("b")), frames, new Greeting(1, 1) { TakesBursts = takesBursts });
        link.Messages.Ask();
        link.Messages.Receive([1]);
        int before = link.QueuedMessageBytes;
        long now = options.TimeProvider.GetTimestamp();

        Task<bool>[] calls = [.. Enumerable.Range(0, 2000).Select(_ => link.Messages.TrySendAsync(new byte[1], now, default))];

        Assert.That(link.QueuedMessageBytes - before, Is.EqualTo(inFlight * (FrameQueue.Overhead + 1)));
        Assert.That(calls.Select(call => call.IsCompleted), Is.All.False);
    }
}
