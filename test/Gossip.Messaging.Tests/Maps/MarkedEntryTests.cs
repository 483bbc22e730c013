using Gossip.Messaging.Links;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>Marked entries, among members that know marks and members that do not.</summary>
internal sealed class MarkedEntryTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(1);

    [Test]
    public void A_mark_travels_with_its_version_and_ends_with_it()
    {
        var network = new FakeNetwork { Abilities = Abilities.Expiry | Abilities.Leases };
        FakeMember writer = network.Add("writer"), reader = network.Add("reader");
        SetMarked(writer, "marked");
        network.Run(Enough);
        Assert.That(reader.Map.Read("key"), Is.EqualTo(new MapRead<string>(IsFound: true, "marked") { IsMarked = true }));
        Assert.That(reader.Map.MarkedKeys, Is.EqualTo(["key"]));

        reader.Set("key", "plain");
        network.Run(Enough);

        Assert.That(writer.Map.Read("key"), Is.EqualTo(new MapRead<string>(IsFound: true, "plain")));
        Assert.That((writer.Map.MarkedKeys.Count, writer.Map.TryGetMarked("key", out _)), Is.EqualTo((0, false)));
    }

    [Test]
    public void A_member_without_marks_loses_its_former_value_and_gets_none([Values] bool wasAway)
    {
        var network = new FakeNetwork { Abilities = Abilities.Expiry };
        FakeMember writer = network.Add("writer"), earlier = network.Add("earlier");
        writer.Set("key", "former");
        network.Run(Enough);
        network.Side = member => wasAway && member == earlier ? 1 : 0;
        network.Run(Enough);

        SetMarked(writer, "marked");
        network.Side = _ => 0;
        network.Run(Enough);

        Assert.That(earlier.Map, Is.Empty);
        Assert.That(writer.Map["key"], Is.EqualTo("marked"));
    }

    [Test]
    public void A_marked_entry_stays_when_a_member_without_marks_forgets_its_removal()
    {
        var network = new FakeNetwork { Abilities = Abilities.Expiry };
        var options = new ReplicatedMapOptions { RemovalMemory = TimeSpan.FromMinutes(10) };
        FakeMember writer = network.Add("writer", options), earlier = network.Add("earlier", options);
        SetMarked(writer, "marked");
        network.Run(2 * Enough);
        writer.Set("later", "value");
        network.Run(Enough);
        writer.Remove("later");

        network.Run(TimeSpan.FromMinutes(30));

        Assert.That(earlier.Replica.Backlog.Removals, Is.Zero);
        Assert.That(writer.Map["key"], Is.EqualTo("marked"));
    }

    [Test]
    public void A_write_of_a_member_without_marks_replaces_a_marked_entry()
    {
        var network = new FakeNetwork { Abilities = Abilities.Expiry };
        FakeMember writer = network.Add("writer"), earlier = network.Add("earlier");
        SetMarked(writer, "marked");
        network.Run(Enough);

        earlier.Set("key", "plain");
        network.Run(Enough);

        Assert.That(writer.Map.Read("key"), Is.EqualTo(new MapRead<string>(IsFound: true, "plain")));
    }

    private static void SetMarked(FakeMember member, string value) => Assert.That(member.Map.SetMarkedAsync("key", value, default).AsTask().IsCompletedSuccessfully);
}
