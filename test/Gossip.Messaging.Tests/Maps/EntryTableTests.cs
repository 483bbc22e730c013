using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Tests.Maps;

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
}
