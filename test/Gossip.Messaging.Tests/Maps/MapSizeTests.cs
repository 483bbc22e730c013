using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>What 100,000 entries cost. Values have 100 bytes.</summary>
public sealed class MapSizeTests
{
    private const int Count = 100_000;

    [Test]
    [Category("Medium")]
    public void A_map_of_100_000_entries_is_cheap_to_compare_and_quick_to_send()
    {
        var network = new FakeNetwork();
        FakeMember one = network.Add("one");
        string value = new('x', 100);
        Measure("writes, alone", network, () =>
        {
            for (int i = 0; i < Count; i++)
            {
                one.Set($"customer-{i}", value);
            }
        });

        FakeMember other = network.Add("other");
        Measure("first sync", network, () => Assert.That(RunUntil(network, () => other.Map.Count == Count)));
        network.Run(TimeSpan.FromSeconds(10));

        foreach ((int differences, long maximum) in new[] { (0, 5_000L), (1, 20_000L), (1000, 3_000_000L) })
        {
            network.Side = member => member == other ? 1 : 0;
            network.Run(TimeSpan.FromSeconds(2));
            for (int i = 0; i < differences; i++)
            {
                (i % 2 == 0 ? one : other).Set($"customer-{i * 97}", $"{differences}");
            }

            long bytes = Measure($"repair of {differences} differences", network, () =>
            {
                network.Side = _ => 0;
                Assert.That(RunUntil(network, () => one.Replica.Hash == other.Replica.Hash));
                network.Run(TimeSpan.FromSeconds(1));
            });
            Assert.That(bytes, Is.LessThan(maximum));
            Assert.That(one.Replica.Hash, Is.EqualTo(other.Replica.Hash));
        }
    }

    private static bool RunUntil(FakeNetwork network, Func<bool> isDone)
    {
        for (int i = 0; i < 10_000 && !isDone(); i++)
        {
            network.Run(TimeSpan.FromMilliseconds(1));
        }

        return isDone();
    }

    private static long Measure(string what, FakeNetwork network, Action work)
    {
        long bytes = network.Bytes;
        long time = network.Now;
        work();
        bytes = network.Bytes - bytes;
        TestContext.Out.WriteLine(
            $"{what}: {(network.Now - time) / TimeSpan.TicksPerMillisecond:N0} ms of virtual time, {bytes:N0} bytes");
        return bytes;
    }
}
