using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Gossip.SessionBench;

/// <summary>A Redis or Garnet server on this machine that keeps nothing on disk. It ends with this process, even if that is killed.</summary>
internal sealed class Server : IAsyncDisposable
{
    private const string GarnetVersion = "2.2.13";

    private readonly Process _shell;
    private readonly IPEndPoint _endPoint;

    private Server(string program, params string[] options)
    {
        using (var free = new TcpListener(IPAddress.Loopback, 0))
        {
            free.Start();
            _endPoint = (IPEndPoint)free.LocalEndpoint;
        }

        string[] arguments = ["-c", "\"$@\" > /dev/null & echo $!; cat; kill $!", "sh", program, "--bind", "127.0.0.1", "--port", $"{_endPoint.Port}", .. options];
        _shell = Process.Start(Farm.Prepare(new ProcessStartInfo("/bin/sh", arguments)))!;
    }

    public string Address => $"{_endPoint}";

    public Process Process => field ??= Process.GetProcessById(int.Parse(_shell.StandardOutput.ReadLine()!, CultureInfo.InvariantCulture));

    public static Task<Server> StartRedisAsync() => new Server("redis-server", "--save", "", "--appendonly", "no").ListeningAsync("redis-server");

    /// <summary>Installs Microsoft's tool from NuGet beside this program, unless it is there.</summary>
    public static async Task<Server> StartGarnetAsync()
    {
        string folder = Path.Combine(AppContext.BaseDirectory, $"garnet-{GarnetVersion}");
        string program = Path.Combine(folder, "garnet-server");
        if (!File.Exists(program))
        {
            var start = new ProcessStartInfo("dotnet", ["tool", "install", "garnet-server", "--version", GarnetVersion, "--tool-path", folder]);
            using Process installation = Process.Start(Farm.Prepare(start))!;
            await Console.Error.WriteAsync(await installation.StandardOutput.ReadToEndAsync());
            await installation.WaitForExitAsync();
        }

        return await new Server(program, "--memory", "1g", "--index", "64m").ListeningAsync(program);
    }

    public async ValueTask DisposeAsync()
    {
        _shell.StandardInput.Close();
        await _shell.WaitForExitAsync();
        _shell.Dispose();
    }

    private async Task<Server> ListeningAsync(string program)
    {
        for (int attempt = 0; attempt < 600; attempt++)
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
        throw new InvalidOperationException($"{program} does not listen after a minute. Is it installed?");
    }
}
