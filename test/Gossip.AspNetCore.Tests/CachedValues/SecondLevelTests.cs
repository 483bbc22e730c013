using Microsoft.AspNetCore.Builder;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>A value from the second level that Gossip has added behaves as on one server.</summary>
[Category("Medium")]
public sealed class SecondLevelTests
{
    [Test]
    public async Task A_null_string_replaces_a_value_and_never_arrives_as_empty()
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartCacheAsync();
        WebApplication second = await apps.StartCacheAsync(first);
        await first.Cache().SetAsync("owner", "ann");

        await first.Cache().SetAsync<string?>("owner", null);

        Assert.That(await first.LoadAsync("owner", "loaded"), Is.Null);
        Assert.That(await second.LoadAsync("owner", "loaded"), Is.EqualTo("loaded"));
        Assert.That(apps.Warnings, Is.Empty);
    }

    [Test]
    public async Task A_removed_tag_ends_a_copy_that_was_read_without_it([Values] bool readerRemoves)
    {
        await using var apps = new Applications();
        WebApplication writer = await apps.StartCacheAsync();
        WebApplication reader = await apps.StartCacheAsync(writer);
        await writer.Cache().SetAsync("price", "10", tags: ["offers", "prices"]);
        await reader.CatchUpWithAsync(writer);
        Assert.That(await reader.FindAsync<string>("price"), Is.EqualTo("10"));

        await (readerRemoves ? reader : writer).Cache().RemoveByTagAsync("prices");

        await reader.CatchUpWithAsync(writer);
        Assert.That(await reader.FindAsync<string>("price"), Is.Null);
    }
}
