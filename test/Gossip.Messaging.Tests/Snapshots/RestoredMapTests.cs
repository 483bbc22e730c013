using Gossip.Messaging.Tests.Maps;

namespace Gossip.Messaging.Tests.Snapshots;

/// <summary>An application's own map starts with a snapshot of several parts.</summary>
[FixtureLifeCycle(NUnit.Framework.LifeCycle.InstancePerTestCase)]
[Category("Medium")]
internal sealed class RestoredMapTests
{
    private const int Count = 2500;
    private const int Loaded = 231;

    private readonly ReplicatedMapOptions _options = new()
    {
        ConfirmWrites = true,
        SaveOnlyAtStop = true,
        MaximumMemory = 1 << 20,
        CatchUpTimeout = TimeSpan.FromMinutes(1),
        File = Path.Combine(TemporaryFolder.Create("map"), "carts.map"),
    };

    [SetUp]
    public async Task SaveAsync()
    {
        await using Messenger messenger = await Messenger.StartAloneAsync();
        ReplicatedMap<string> map = messenger.Map<string>("map", _options);
        for (int number = 0; number < Count; number++)
        {
            await map.SetAsync($"{number}", "saved");
        }
    }

    [Test]
    public void Before_the_merge_the_entries_are_shown_but_neither_sent_nor_read([Values] bool isDeletedMeanwhile)
    {
        using var maps = new MapCluster(2, new ReplicatedMapOptions { ConfirmWrites = true, MaximumMemory = 1 << 20 });
        IDisposable? cut = null;

        // It has no quorum before it has met both members.
        maps.Start(prepare: node => cut = maps.Cluster.Network.Divide([node.Transport], [maps.Cluster.Nodes[1].Transport]), map: _options);
        Assert.That((maps[2]["7"], maps[2].Count, maps[2].Keys.Count()), Is.EqualTo(("saved", Count, Count)));
        Task<MapRead<string>> read = maps.Cluster.Run(() => Task.FromResult(maps[2].ReadAsync("7").AsTask()));
        maps.Advance(5);
        Assert.That((read.IsCompleted, maps[0].Count, maps[2].Count), Is.EqualTo((false, 0, Count)));

        if (isDeletedMeanwhile)
        {
            File.Delete(_options.File!);
        }

        maps.Heal(cut!);
        Assert.That(maps.Cluster.Run(() => read).IsFound, Is.EqualTo(!isDeletedMeanwhile));
        Assert.That(maps.All.Select(map => map.Count), Is.All.EqualTo(isDeletedMeanwhile ? 0 : Count));
    }

    [Test]
    public void A_member_that_has_not_loaded_knows_a_forgotten_logout_of_a_saved_entry()
    {
        using var maps = new MapCluster(3, _options);
        int loader = Enumerable.Range(0, 3).Single(member => maps.Logs.Of(maps.Messengers[member], Loaded).Length > 0);
        int other = (loader + 1) % 3;
        Assert.That(maps.All.Select(map => map.Count), Is.All.EqualTo(Count));

        IDisposable partition = maps.Messengers.CutOff(loader);
        maps.Advance(2);
        maps.Remove(other, "7");
        maps.Cluster.Run(() => Task.WhenAll(Enumerable.Range(0, 1000).Select(async i => await maps[other].RemoveAsync($"token{i}"))));
        maps.Heal(partition);

        Assert.That(maps.All.Select(map => (map.ContainsKey("7"), map.Count)), Is.All.EqualTo((false, Count - 1)));
    }
}
