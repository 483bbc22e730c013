namespace Gossip.Caching.Tests.Distributed.Processes;

/// <summary>"Rolling back step 2" of docs/operations/redis.md, with real processes under traffic and a real Redis.</summary>
[Category("Long")]
[NonParallelizable]
[Platform(Exclude = "Win", Reason = "Instances are stopped with a signal.")]
internal sealed class RollbackTests
{
    [TestCase("--InstanceName=again:")]
    [TestCase("--Gossip:DistributedCache:OwnsStore=true", Category = "Release")]
    [RequiresPeer("redis-server")]
    public async Task Rolling_back_step_2_keeps_all_sessions_and_logouts(string remedy)
    {
        await using RedisServer redis = await RedisServer.StartAsync();
        await using var shop = new Shop();
        string[] both = [$"--Redis={redis.Address}", "--Gossip:DistributedCache:Store=Shared", "--Gossip:CopyLoginKeys=true"];
        await shop.StartAsync(both);

        await shop.TryOutAsync();
        await shop.HasHealthAsync("^Degraded .*are only in memory.*Rolling back step 2");

        await shop.DeployAsync([.. both, remedy]);
        await shop.LoggedAsync("entries of the distributed cache to the store");
        await shop.HasHealthAsync("^Healthy");
        await shop.DeployAsync($"--Redis={redis.Address}", "--WithoutGossip=true", remedy);

        await shop.VerifyAsync();
    }
}
