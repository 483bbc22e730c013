using Gossip.Messaging.Maps;
using Gossip.Messaging.Tests.Maps;

namespace Gossip.Messaging.Tests.Saving;

/// <summary>The file of an instance whose clock was wrong.</summary>
public sealed class ClockAheadTests
{
    [Test]
    public void Writes_are_kept_after_a_file_that_has_forgotten_removals_of_the_future()
    {
        string path = Path.Combine(TemporaryFolder.Create("ahead"), "map");
        var options = new ReplicatedMapOptions { ConfirmWrites = true };
        using var maps = new MapCluster(1, options);
        using (FileStream file = File.Create(path))
        {
            var image = new MapImage(DateTime.UtcNow.AddDays(400).Ticks, 0, []);
            new MapFormat("map", new MapClock(TimeProvider.System), null, path).Write(file, image, goesOn: () => true);
        }

        maps.Add(options: new ReplicatedMapOptions { ConfirmWrites = true, File = path });

        for (int i = 0; i < 3; i++)
        {
            maps.Set(1, $"login{i}", "in");
            maps.Advance(6);
            Assert.That((maps.Read(0, $"login{i}"), maps.Read(1, $"login{i}")), Is.EqualTo(("in", "in")));
        }
    }
}
