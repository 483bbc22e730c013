using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>Tests the comparison of copies with one hash bucket that is as full as all are in a map of a million entries.</summary>
public sealed class LargeBucketTests
{
    /// <summary>Keys that are all in the same bucket.</summary>
    internal static IEnumerable<string> Keys(string prefix) =>
        Enumerable.Range(0, int.MaxValue).Select(i => $"{prefix}{i}").Where(key => SharedEntries.BucketOf(MapEntry.HashKey(key)) == 0);

    [Test]
    public void A_comparison_sends_only_the_stamps_near_the_differences()
    {
        string[] keys = [.. Keys("key").Take(1000)];
        var options = new ReplicatedMapOptions { ConfirmWrites = true };
        var network = new FakeNetwork { Records = [] };
        FakeMember one = network.Add("one", options);
        FakeMember other = network.Add("other", options);
        Array.ForEach(keys[2..], key => Set(one, key));
        network.Run(TimeSpan.FromSeconds(5));
        network.Side = member => member == other ? 1 : 0;
        network.Run(TimeSpan.FromSeconds(2));
        Set(one, keys[0]);
        Set(other, keys[1]);
        other.Replica.Remove(keys[2], out _);
        network.Records.Clear();

        network.Side = _ => 0;
        network.Run(TimeSpan.FromSeconds(1));

        Assert.That(one.Replica.Hash, Is.EqualTo(other.Replica.Hash));
        Assert.That(keys.Where(key => one.Replica.Find(key) is null), Is.EqualTo([keys[2]]));
        int bytes = network.Records.Where(message => message.Span[0] == (byte)MapMessage.Piece).Sum(message => message.Length);
        Assert.That(bytes, Is.InRange(1, keys.Length * BucketListingQueue.StampLength / 3));
    }

    private static void Set(FakeMember member, string key) => member.Replica.Set(key, [1], isOwned: false, life: null);
}
