using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>A deleted key stays deleted on all instances.</summary>
[Parallelizable(ParallelScope.All)]
internal sealed class DeletionTests : InstanceTest
{
    [Test]
    public async Task A_deleted_key_and_its_revocation_leave_every_folder()
    {
        IHost first = await StartAsync("a");
        (Guid current, Guid expired) = (first.Keys().Single(), first.MakeExpiredKey());
        first.Manager().RevokeKey(expired);
        await StartAsync("b");

        Assert.That(first.Manager().DeleteKeys(key => key.ExpirationDate < DateTimeOffset.UtcNow), Is.True);

        string[] files = [$"key-{current}.xml", $"key-{expired}.deleted-v1"];
        Assert.That(FilesOf("a"), Is.EquivalentTo(files));
        await Eventually.Async(() => FilesOf("b").SetEquals(files));
    }

    [Test]
    public async Task An_instance_that_was_away_does_not_bring_a_deleted_key_back([Values] bool itStartsFirst)
    {
        IHost first = await StartAsync("a");
        Guid expired = first.MakeExpiredKey();
        await (await StartAsync("away")).StopAsync();
        first.Manager().DeleteKeys(key => key.KeyId == expired);
        await first.StopAsync();
        Seeds = [];

        IHost[] instances = [await StartAsync(itStartsFirst ? "away" : "a"), await StartAsync(itStartsFirst ? "a" : "away")];

        Assert.That(instances.SelectMany(host => host.Keys()), Has.None.EqualTo(expired));
        Assert.That(FilesOf("away"), Does.Not.Contain($"key-{expired}.xml"));
    }

    [Test]
    public async Task The_next_request_rejects_the_data_of_a_deleted_key()
    {
        (IHost first, IHost second) = (await StartAsync("a"), await StartAsync("b"));
        (string cookie, Guid deleted) = (second.Protect("Ada"), second.Keys().Single());

        first.Manager().DeleteKeys(_ => true);

        await Eventually.Async(() => !second.Keys().Contains(deleted));
        Assert.That(new[] { first.Read(cookie), second.Read(cookie) }, Has.All.Null);
    }

    [Test]
    public async Task A_key_that_stays_keeps_its_revocation()
    {
        IHost host = await StartAsync("a");
        host.Manager().RevokeKey(host.Keys().Single());

        bool isDeleted = host.Store().DeleteElements(all => all.Single(each => each.Element.Name == "revocation").DeletionOrder = 1);

        Assert.That((isDeleted, host.Manager().GetAllKeys().Single().IsRevoked), Is.EqualTo((false, true)));
    }

    [Test]
    public async Task A_deleted_key_cannot_be_stored_again()
    {
        IHost host = await StartAsync("a");
        IDeletableXmlRepository store = host.Store();
        XElement key = store.GetAllElements().Single();
        host.Manager().DeleteKeys(_ => true);

        Assert.That(() => store.StoreElement(key, "again"), Throws.InvalidOperationException.With.Message.Contains("was deleted"));
    }

    private HashSet<string?> FilesOf(string name) => [.. KeyFilesOf(name).Select(Path.GetFileName)];
}
