using Gossip.Caching.Distributed;
using Gossip.Caching.Distributed.Migration;
using Gossip.Caching.Distributed.Store;
using Gossip.TestSupport.Layering;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>The folder <c>Migration</c> of the distributed cache builds on the folder <c>Store</c>.</summary>
internal sealed class LayeringTests
{
    [Test]
    public void The_store_uses_neither_the_migration_nor_the_types_that_wire_both()
    {
        string[] wrong =
        [
            .. from type in typeof(FrontCache).Assembly.GetTypes()
               where type.Namespace == typeof(FrontCache).Namespace
               from used in UsedTypes.Of(type)
               where used.Namespace == typeof(Migrator).Namespace || used == typeof(StoreParts) || used == typeof(CacheParts)
               select $"{type.FullName} uses {used.FullName}",
        ];

        Assert.That(wrong, Is.Empty);
    }
}
