using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Benchmarks;

/// <summary>A server on this machine that keeps nothing on disk. It ends with this process, even if that is killed.</summary>
internal sealed class Server : IAsyncDisposable
{
    private readonly Process _shell;
    private readonly IPEndPoint _endPoint;

    private Server(string[] command)
    {
        using (var free = new TcpListener(IPAddress.Loopback, 0))
        {
            free.Start();
            _endPoint = (IPEndPoint)free.LocalEndpoint;
        }

        _shell = Child.Start("/bin/sh", ["-c", "\"$@\" > /dev/null & echo $!; cat; kill -9 $!", "sh", .. command, "--port", $"{_endPoint.Port}"]);
        Process = Process.GetProcessById(int.Parse(_shell.StandardOutput.ReadLine()!, CultureInfo.InvariantCulture));
    }

    public string Address => $"{_endPoint}";

    public Process Process { get; }

    /// <summary>Starts the server of a system, from the path.</summary>
    /// <returns>The server; <see langword="null"/> for a system that has none.</returns>
    public static async Task<Server?> StartAsync(string system)
    {
        string[]? command = system switch
        {
            "redis" or "valkey" => [$"{system}-server", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"],
            "garnet" => ["garnet-server", "--bind", "127.0.0.1", "--memory", "1g", "--index", "64m"],
            "nats" => ["nats-server", "--addr", "127.0.0.1", "--log", "/dev/null"],
            _ => null,
        };
        return command is null ? null : await new Server(command).ListeningAsync(command[0]);
    }

    public async ValueTask DisposeAsync()
    {
        _shell.StandardInput.Close();
        await _shell.WaitForExitAsync();
        _shell.Dispose();
        Process.Dispose();
    }

    private async Task<Server> ListeningAsync(string program)
    {
        for (int attempt = 0; attempt < 600 && !Process.HasExited; attempt++)
        {
            try
            {
                using var client = new TcpClient();
                await client.ConnectAsync(_endPoint);
                return this;
            }
            catch (SocketException)
            {
                await Task.Delay(100);
            }
        }

        await DisposeAsync();
        throw new InvalidOperationException($"{program} does not listen. Is it on the path? benchmarks/run installs it.");
    }
}
