using Gossip.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting.Tests.Storage;

/// <summary>An outsider who can write to the registry cannot add a document, such as a Data Protection key.</summary>
public sealed class RegistryStorageTests
{
    private static readonly byte[] Key = Keyring.GenerateKey();

    [Test]
    public async Task Only_a_document_that_is_encrypted_for_its_place_opens(
        [Values("the same", "plain", "another key", "another cluster", "another purpose")] string replacement)
    {
        await using var hosts = new HostFixture();
        (RegistryStorage storage, string file) = await AddAsync(hosts, Key, "shop", "logins");
        (_, string other) = await AddAsync(
            hosts,
            replacement == "another key" ? Keyring.GenerateKey() : Key,
            replacement == "another cluster" ? "blog" : "shop",
            replacement == "another purpose" ? "sessions" : "logins");

        await File.WriteAllBytesAsync(file, replacement == "plain" ? "<key />"u8.ToArray() : await File.ReadAllBytesAsync(other));

        RegistryDocument document = (await storage.ReadAsync()).Single();
        Assert.That(new[] { document.Fault is null, !document.Content.IsEmpty }, Is.All.EqualTo(replacement == "the same"));
    }

    /// <summary>Adds a document to a new registry.</summary>
    private static async Task<(RegistryStorage Storage, string File)> AddAsync(
        HostFixture hosts, byte[] key, string cluster, string purpose)
    {
        string folder = TemporaryFolder.Create("registry");
        IHost host = hosts.Build(services => services.AddGossip(options => options.Keyring = new Keyring(key)).ConfigureHosting(hosting =>
        {
            hosting.Registry = folder;
            hosting.ClusterName = cluster;
        }));
        RegistryStorage storage = RegistryStorage.Create(host.Services, purpose)!;
        await storage.ReadAsync();
        await storage.AddAsync("<key />"u8.ToArray());
        return (storage, Directory.GetFiles(folder, "*.sealed").Single());
    }
}
