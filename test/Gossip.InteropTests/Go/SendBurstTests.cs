using Gossip.InteropTests.Processes;
using Gossip.Security;

namespace Gossip.InteropTests.Go;

/// <summary>A memberlist peer has no link, so each reliable message takes a connection.</summary>
internal sealed class SendBurstTests : MemberlistTest
{
    [Test]
    public async Task Five_thousand_concurrent_reliable_messages_all_arrive([Values] bool hasKey)
    {
        byte[] key = Keyring.GenerateKey();
        GossipNode node = await StartNodeAsync(UniqueName, options => options with { Keyring = hasKey ? new Keyring(key) : null });
        MemberlistPeer peer = await StartPeerAsync("peer", hasKey ? ["--key", Convert.ToBase64String(key)] : []);
        await peer.JoinAsync(node);
        NodeAddress address = new(peer.Name, System.Net.IPEndPoint.Parse(peer.Address));
        string[] texts = [.. Enumerable.Range(0, 5000).Select(number => $"{number:0000}")];

        await Task.WhenAll(texts.Select(text => node.Cluster.SendAsync(address, Text(text), Delivery.Reliable)));

        await Eventually.Async(() => Received().Length >= texts.Length, Soon, "every message is received");
        Assert.That(Received().Order(StringComparer.Ordinal), Is.EqualTo(texts));
        AssertNoComplaints(peer);

        string?[] Received() =>
            [.. peer.Events.ToList().Where(e => e.Kind == "message").Select(e => e.Json.GetProperty("text").GetString())];
    }
}
