using System.Data.Common;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace Gossip.Hosting.Tests.Registry;

/// <summary>The registry in a real PostgreSQL.</summary>
[Category("Long")]
[RequiresPeer("pg_createcluster", Package = "postgresql")]
public sealed class PostgresRegistryTests : DatabaseRegistryTests
{
    private static PostgresServer s_server = null!;

    protected override string LockStatement => "BEGIN; LOCK TABLE gossip_instances";

    private string ConnectionString => $"{s_server.ConnectionString};Database={Name};Pooling=false";

    [OneTimeSetUp]
    public static async Task StartServer() => s_server = await PostgresServer.StartAsync();

    [OneTimeTearDown]
    public static async Task StopServer() => await s_server.DisposeAsync();

    [Test]
    public async Task A_server_that_goes_down_is_logged_once_and_the_cluster_goes_on()
    {
        PostgresServer server = await PostgresServer.StartAsync();
        await using var source = NpgsqlDataSource.Create($"{server.ConnectionString};Pooling=false;Password=secret");
        Instance a, b;
        await using (server)
        {
            (a, b) = (await Build("a", source).StartAsync(), await Build("b", source).StartAsync());
            await Instance.TogetherAsync(a, b);
        }

        await a.StepAsync(10);
        Instance newcomer = await Build("c", source).StartAsync();

        Assert.That((await a.HealthAsync()).Description, Is.EqualTo("2 members."));
        Assert.That((await newcomer.HealthAsync()).Status, Is.EqualTo(HealthStatus.Unhealthy));
        Assert.That(a.Logged(121).Single().Text, Does.Contain("Failed to connect").And.Not.Contain("secret"));
        await b.Host.StopAsync();
        Assert.That(b.Logged(124), Has.Length.EqualTo(1));
    }

    protected override async Task<DbDataSource> CreateDatabaseAsync()
    {
        await using var server = NpgsqlDataSource.Create(s_server.ConnectionString);
        await RunAsync(server, $"CREATE DATABASE {Name}");
        return NpgsqlDataSource.Create(ConnectionString);
    }

    protected override async Task<DbDataSource> ConnectAsReaderAsync()
    {
        await RunAsync(Database, $"CREATE USER {Name}; REVOKE CREATE ON SCHEMA public FROM PUBLIC; GRANT SELECT ON ALL TABLES IN SCHEMA public TO {Name}");
        return NpgsqlDataSource.Create($"{ConnectionString};Username={Name};Password=secret");
    }

    protected override Task LetReaderWriteAsync() => RunAsync(Database, $"GRANT SELECT, INSERT, UPDATE, DELETE ON gossip_instances TO {Name}");
}
