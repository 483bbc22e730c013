using Gossip.Messaging.Sharding;

namespace Gossip.Messaging.Tests.Sharding;

/// <summary>Rendezvous hashing spreads shards evenly, and moves as few as possible.</summary>
public sealed class RendezvousTests
{
    private const int Count = 4000;

    private readonly Rendezvous _rendezvous = new("orders", Count);

    private readonly ShardMember[] _members = [.. Enumerable.Range(1, 10).Select(number => new ShardMember($"worker-{number}", Count, connection: null))];

    [Test]
    public void Shards_are_spread_evenly()
    {
        Array.ForEach(_members, _rendezvous.Add);

        Assert.That(Owners().GroupBy(owner => owner).Select(share => share.Count()), Has.Exactly(10).InRange(340, 460));
    }

    [Test]
    public void The_order_in_which_members_come_and_go_does_not_matter()
    {
        Array.ForEach(_members, _rendezvous.Add);
        _rendezvous.Remove(_members[3]);
        var other = new Rendezvous("orders", Count);
        foreach (ShardMember member in _members.Reverse().Where(member => member != _members[3]))
        {
            other.Add(member);
        }

        Assert.That(Owners(), Is.EqualTo(Enumerable.Range(0, Count).Select(shard => other[shard]?.Name)));
    }

    [Test]
    public void Only_the_shards_of_a_removed_member_move()
    {
        Array.ForEach(_members, _rendezvous.Add);
        string?[] before = Owners();

        _rendezvous.Remove(_members[3]);

        string?[] after = Owners();
        Assert.That(after.Where((_, shard) => before[shard] != "worker-4"), Is.EqualTo(before.Where(owner => owner != "worker-4")));
        Assert.That(after.Where((_, shard) => before[shard] == "worker-4").Distinct().Count(), Is.EqualTo(9), "all others share them");
    }

    /// <summary>Pinned: another result would mean that versions disagree.</summary>
    [Test]
    public void Shards_have_the_same_members_in_every_version()
    {
        Array.ForEach(_members, _rendezvous.Add);

        Assert.That(string.Join(' ', Owners().Take(8).Select(owner => owner![7..])), Is.EqualTo("3 6 10 6 3 9 2 5"));
    }

    private string?[] Owners() => [.. Enumerable.Range(0, Count).Select(shard => _rendezvous[shard]?.Name)];
}
