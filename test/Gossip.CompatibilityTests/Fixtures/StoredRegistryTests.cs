using System.Data.Common;
using System.Net;
using Gossip.Hosting;
using Gossip.TestSupport.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.CompatibilityTests.Fixtures;

/// <summary>Finds an instance through the entries of earlier versions. README.md says how they were made.</summary>
internal sealed class StoredRegistryTests
{
    private const string Name = "größe \"2\" 🍵";

    [Test]
    public async Task An_entry_of_format_1_leads_to_its_instance([Values] bool isDatabase)
    {
        // The entry is made recent, because an old one is not tried.
        string folder = TemporaryFolder.Create("registry-1");
        foreach (string file in Directory.GetFiles(Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Fixtures/registry-1")))
        {
            string copy = Path.Combine(folder, Path.GetFileName(file));
            File.Copy(file, copy);
            File.SetLastWriteTimeUtc(copy, DateTime.UtcNow.AddHours(1));
        }

        await using DbDataSource database = SqliteFactory.Instance.CreateDataSource($"Data Source={folder}/app.db;Pooling=false");
        await using DbCommand renewal = database.CreateCommand("UPDATE gossip_instances SET renewed_ms = (unixepoch() + 3600) * 1000");
        await renewal.ExecuteNonQueryAsync();
        await using var hosts = new HostFixture();
        GossipOptions own = hosts.Options("new");
        Cluster registered = await hosts.StartPeerAsync(Name, "shop");
        Assert.That(registered.LocalMember.EndPoint, Is.EqualTo(IPEndPoint.Parse("10.0.0.2:7946")));

        IHost host = await hosts.StartAsync(services =>
        {
            GossipBuilder gossip = services.AddGossip(options => options.Patient().Transport = own.Transport)
                .ConfigureHosting(hosting => (hosting.ClusterName, hosting.Registry) = ("shop", folder));
            _ = isDatabase ? gossip.UseRegistry(_ => database) : gossip;
        });

        await Eventually.Async(() => host.Cluster().TryGetMember(Name, out _));
    }
}
