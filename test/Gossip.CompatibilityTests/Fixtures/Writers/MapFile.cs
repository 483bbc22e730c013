// Writes earlier.map and later.map into the current folder. Runs against commits 40dcb3e and 5f4fbe9: see ../README.md.
using System.Net;
using Gossip;
using Gossip.Messaging;

await RunAsync("earlier.map", hour: 12, async map =>
{
    for (int number = 0; number < 100; number++)
    {
        await map.SetAsync($"entry {number}", new Price($"product {number}", number));
    }

    await map.SetAsync("größe", new Price("Käse", 1.25m));
    await map.SetAsync("緑茶 🍵", new Price("抹茶\r\n", -3m));
    await map.SetAsync(new string('k', 512), new Price(new string('v', 1000), 0));
    await map.SetAsync("changed", new Price("before", 1));
    await map.SetAsync("removed", new Price("gone", 1));
    await map.SetAsync("gelöscht", new Price("gone", 2));
});
File.Copy("earlier.map", "later.map");
await RunAsync("later.map", hour: 13, async map =>
{
    await map.SetAsync("changed", new Price("after", 2));
    await map.RemoveAsync("removed");
    await map.RemoveAsync("gelöscht");
    await map.SetOwnedAsync("owned", new Price("not kept", 1));
});

static async Task RunAsync(string file, int hour, Func<ReplicatedMap<Price>, Task> change)
{
    await using Cluster cluster = await Cluster.StartAsync(GossipOptions.Lan() with
    {
        NodeName = "writer",
        BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)],
        TimeProvider = new NewYear(hour),
    });
    await using Messenger messenger = Messenger.Start(cluster);
    await change(messenger.Map<Price>("prices", new ReplicatedMapOptions { File = file }));
}

public sealed record Price(string Product, decimal Amount);

internal sealed class NewYear(int hour) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => new(2025, 1, 1, hour, 0, 0, TimeSpan.Zero);
}
