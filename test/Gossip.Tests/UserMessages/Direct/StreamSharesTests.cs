using Gossip.Transports.Tls;
using Gossip.UserMessages.Direct;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.UserMessages.Direct;

internal sealed class StreamSharesTests
{
    private readonly FakeTimeProvider _time = new();

    [TestCase(2048, 1024, 256, 512u)]
    [TestCase(64, 1024, 256, 16u)]
    [TestCase(2048, 100, 256, 50u)]
    [TestCase(2048, 1024, 96, 192u)]
    public void The_share_of_one_sender_follows_the_lowest_limit(int streams, int ofOneSource, long mebibytes, uint share)
    {
        GossipLimits limits = new()
        {
            MaximumStreams = streams,
            MaximumStreamsOfOneSource = ofOneSource,
            MaximumStreamMemory = mebibytes << 20,
        };

        Assert.That(New(limits).Grant(sender: 1, 20_000), Is.EqualTo(share));
    }

    [Test]
    public async Task The_share_respects_the_limit_of_TLS_handshakes()
    {
        using var authority = new TestAuthority();
        await using var transport = new TlsTransport(authority.Options("node") with { MaximumHandshakes = 64 });

        Assert.That(new StreamShares(GossipOptions.Lan() with { Transport = transport }).Grant(sender: 1, 20_000), Is.EqualTo(16));
    }

    [Test]
    public void Senders_and_their_size_classes_divide_the_slots_until_they_fall_silent()
    {
        StreamShares shares = New(new());

        uint[] granted = [shares.Grant(1, 20_000), shares.Grant(1, 100), shares.Grant(2, 20_000), shares.Grant(2, 30_000)];
        _time.Advance(GossipOptions.Lan().StreamTimeout);

        Assert.That(granted, Is.EqualTo(new uint[] { 512, 256, 170, 170 }));
        Assert.That(shares.Grant(2, 20_000), Is.EqualTo(512));
    }

    [Test]
    public void More_senders_than_places_get_no_share()
    {
        StreamShares shares = New(new());

        uint[] granted = [.. Enumerable.Range(0, 1000).Select(sender => shares.Grant((uint)sender, 20_000))];

        Assert.That(granted[512..], Is.All.Zero);
    }

    private StreamShares New(GossipLimits limits) => new(GossipOptions.Lan() with { Limits = limits, TimeProvider = _time });
}
