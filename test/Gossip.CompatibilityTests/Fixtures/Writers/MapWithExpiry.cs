// Writes expiring.map into the current folder. See ../README.md.
using Gossip.Messaging;

await using Messenger messenger = await Messenger.StartAloneAsync(timeProvider: new NewYear());
ReplicatedMap<Price> map = messenger.Map<Price>("prices", new ReplicatedMapOptions { File = "expiring.map" });
await SetAsync("never", default);
await SetAsync("an hour", new MapExpiry { After = TimeSpan.FromHours(1) });
await SetAsync("two days", new MapExpiry { After = TimeSpan.FromDays(2), Sliding = TimeSpan.FromDays(4) });
await SetAsync("unused for four days", new MapExpiry { Sliding = TimeSpan.FromDays(4) });
await SetAsync("removed", new MapExpiry { Sliding = TimeSpan.FromDays(4) });
await map.RemoveAsync("removed");
map.Touch("unused for four days");

ValueTask SetAsync(string key, MapExpiry expiry) => map.SetExpiringAsync(key, new Price(key, 1), expiry);

public sealed record Price(string Product, decimal Amount);

internal sealed class NewYear : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => new(2025, 1, 1, 12, 0, 0, TimeSpan.Zero);
}
