namespace Gossip.CompatibilityTests.MixedCluster;

/// <summary>The records of removed tags fill a cache that two versions share. Each evicts by its own rule.</summary>
[Category("Long")]
[RequiresPeer("git")]
internal sealed class MixedEvictionTests
{
    private InstanceCluster _cluster = null!;

    [SetUp]
    public void Start() => _cluster = new InstanceCluster("--Sessions=true", "--Gossip:DistributedCache:MaximumMemory=1048576");

    [TearDown]
    public async Task StopAsync()
    {
        _cluster.ExplainFailure();
        await _cluster.DisposeAsync();
    }

    [Test]
    public async Task No_invalidated_value_becomes_valid_again_beside_the_last_release([Values] bool releaseFills)
    {
        await InstanceProgram.BuildAsync(Code.LastRelease);
        Code writing = releaseFills ? Code.Present : Code.LastRelease;
        RunningInstance writer = await _cluster.StartAsync("writer", writing, []);
        RunningInstance filler = await _cluster.StartAsync("filler", releaseFills ? Code.LastRelease : Code.Present, [writer]);
        await writer.GetAsync<int>("/hybrid/price?load=1");
        await filler.UntilAsync<bool>("/entry/price", exists => exists, "has the value");
        await writer.PostAsync("/hybrid/price/remove-tag");
        const string Record = "/entry/__MSFT_HCT__tag of price";
        Assert.That(await filler.GetAsync<bool>(Record));

        for (int i = 0; i < 1000; i++)
        {
            await filler.PostAsync($"/hybrid/{i:D480}/remove-tag");
        }

        RunningInstance newcomer = await _cluster.StartAsync("newcomer", writing, [writer, filler]);
        Assert.That(await newcomer.GetAsync<bool>(Record), Is.False);
        Assert.That(await newcomer.GetAsync<bool>("/entry/price"), Is.False);
        Assert.That(await newcomer.GetAsync<int>("/hybrid/price?load=2"), Is.EqualTo(2));
    }
}
