using System.Diagnostics;

namespace Gossip.TestSupport.Processes;

/// <summary>Debian's MariaDB on a loopback port, with its data in a temporary folder.</summary>
internal sealed class MariaDbServer(ChildProcess process, DirectoryInfo folder, int port) : IAsyncDisposable
{
    public const string Program = "/usr/sbin/mariadbd";

    public string ConnectionString { get; } = $"Server=127.0.0.1;Port={port};User ID=root;SslMode=None;Connection Timeout={Patience.Limit.TotalSeconds}";

    public static async Task<MariaDbServer> StartAsync()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-mariadb-");
        string[] settings =
        [
            "--no-defaults", $"--datadir={folder.FullName}/data", $"--tmpdir={folder.FullName}", "--skip-name-resolve", "--innodb-log-file-size=8M",
            "--innodb-flush-log-at-trx-commit=0", .. Environment.IsPrivilegedProcess ? ["--user=root"] : Array.Empty<string>(),
        ];
        var install = new ProcessStartInfo("mariadb-install-db", [.. settings, "--auth-root-authentication-method=normal", "--skip-test-db"]);
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(install, 3 * Patience.Limit);
        Assert.That(exitCode, Is.Zero, output + errors);

        int port = FreePort.Next().Port;
        var process = ChildProcess.Start(Program, [.. settings, "--bind-address=127.0.0.1", $"--port={port}", $"--socket={folder.FullName}/socket", "--skip-ssl"]);
        await process.Errors.WaitForAsync(line => line.Contains("ready for connections", StringComparison.Ordinal), Patience.Limit, "MariaDB starts");
        return new MariaDbServer(process, folder, port);
    }

    public async ValueTask DisposeAsync()
    {
        await process.DisposeAsync();
        folder.Delete(recursive: true);
    }
}
