using System.Reflection;
using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Tests.Entries;

public sealed class EntryTableTests
{
    [Test]
    public void A_table_holds_what_a_dictionary_holds_while_it_grows_and_shrinks([Seed] int seed)
    {
        var random = new Random(seed);
        var table = new EntryTable((ulong)random.NextInt64());
        Dictionary<string, MapEntry> expected = [];
        for (int i = 0; i < 20_000; i++)
        {
            var entry = new MapEntry(random.Next(200) is > 0 and var number ? $"{number}" : "", default, value: null);
            MapEntry? present = expected.GetValueOrDefault(entry.Key);
            Assert.That(table.Find(entry.Key, entry.KeyHash), Is.SameAs(present));
            if (i / 2000 % 2 == 0 && random.Next(4) > 0)
            {
                Assert.That(table.Put(expected[entry.Key] = entry), Is.SameAs(present));
            }
            else if (expected.Remove(entry.Key))
            {
                table.Remove(present!);
            }

            Assert.That(table.Count, Is.EqualTo(expected.Count));
        }
    }

    [Test]
    public void The_slots_that_a_reader_holds_keep_an_empty_one_to_end_its_search()
    {
        var table = new EntryTable(seed: 1);
        for (int i = 0; i < 100; i++)
        {
            MapEntry?[] held = SlotsOf(table);

            table.Put(new MapEntry($"{i}", default, value: null));

            Assert.That(held, Has.Some.Null);
        }
    }

    private static MapEntry?[] SlotsOf(EntryTable table) =>
        (MapEntry?[])typeof(EntryTable).GetField("_slots", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(table)!;
}
