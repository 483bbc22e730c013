using System.Data.Common;
using MySqlConnector;

namespace Gossip.Hosting.Tests.Registry;

/// <summary>The registry in a real MariaDB.</summary>
[Category("Long")]
[RequiresPeer(MariaDbServer.Program, Package = "mariadb-server")]
public sealed class MariaDbRegistryTests : DatabaseRegistryTests
{
    private static MariaDbServer s_server = null!;

    protected override string LockStatement => "LOCK TABLES gossip_instances WRITE";

    private string ConnectionString => $"{s_server.ConnectionString};Database={Name};Pooling=false";

    [OneTimeSetUp]
    public static async Task StartServer() => s_server = await MariaDbServer.StartAsync();

    [OneTimeTearDown]
    public static async Task StopServer() => await s_server.DisposeAsync();

    protected override async Task<DbDataSource> CreateDatabaseAsync()
    {
        await using var server = new MySqlDataSource(s_server.ConnectionString);
        await RunAsync(server, $"CREATE DATABASE {Name} CHARACTER SET latin1");
        return new MySqlDataSource(ConnectionString);
    }

    protected override async Task<DbDataSource> ConnectAsReaderAsync()
    {
        await RunAsync(Database, $"CREATE USER {Name} IDENTIFIED BY 'secret'; GRANT SELECT ON {Name}.* TO {Name}");
        return new MySqlDataSource(new MySqlConnectionStringBuilder(ConnectionString) { UserID = Name, Password = "secret" }.ConnectionString);
    }

    protected override Task LetReaderWriteAsync() => RunAsync(Database, $"GRANT INSERT, UPDATE, DELETE ON gossip_instances TO {Name}");
}
