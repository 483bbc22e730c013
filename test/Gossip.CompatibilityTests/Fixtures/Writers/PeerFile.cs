// Writes peers.jsonl into the current folder. Runs against commit 1f37465: see ../README.md.
using System.Net;
using Gossip;
using Gossip.Transports;

var network = new InMemoryNetwork();
await using Cluster first = await StartAsync("web-1", "10.0.0.2:7946");
await using Cluster second = await StartAsync("größe \"2\"", "10.0.0.3:8000");
await using Cluster third = await StartAsync("東京-🍵", "[fd00::4]:7946");
var store = new FilePeerStore("peers.jsonl");
await using Cluster writer = await StartAsync("writer", "10.0.0.1:7946", store);
await writer.JoinAsync(["10.0.0.2:7946", "10.0.0.3:8000", "[fd00::4]:7946"]);
while ((await store.LoadAsync(CancellationToken.None)).Count < 3)
{
    await Task.Delay(100);
}

async Task<Cluster> StartAsync(string name, string address, IPeerStore? peers = null) => await Cluster.StartAsync(GossipOptions.Lan() with
{
    NodeName = name,
    Transport = network.CreateTransport(IPEndPoint.Parse(address)),
    PeerStore = peers,
    TimeProvider = new NewYear(),
});

internal sealed class NewYear : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => new(2025, 1, 1, 12, 0, 0, TimeSpan.Zero);
}
