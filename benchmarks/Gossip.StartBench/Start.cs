using System.Diagnostics;
using System.Security.Cryptography;

namespace Gossip.StartBench;

/// <summary>One start of the application. All times are milliseconds since its process was started.</summary>
/// <param name="FirstRequest">Until it has served a page.</param>
/// <param name="Ready">Until its health check has also answered 200.</param>
/// <param name="FirstSession">Until it has also served a page that uses the login keys, the session and the hybrid cache.</param>
/// <param name="Processor">The processor time of all this.</param>
internal sealed record Start(double FirstRequest, double Ready, double FirstSession, double Processor)
{
    private const string Listening = "Now listening on: ";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Starts the application as on a new machine: it finds no keys, and no other instance.</summary>
    public static async Task<Start> MeasureAsync(string environment, bool hasLine)
    {
        DirectoryInfo home = Directory.CreateTempSubdirectory("gossip-start-");
        using var deadline = new CancellationTokenSource(Patience);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        ProcessStartInfo command = Command(environment, hasLine, home.FullName);
        var clock = Stopwatch.StartNew();
        using Process process = Process.Start(command)!;
        try
        {
            client.BaseAddress = await ReadAddressAsync(process.StandardOutput, deadline.Token);
            await client.GetStringAsync("/", deadline.Token);
            double firstRequest = clock.Elapsed.TotalMilliseconds;
            while (!await IsReadyAsync(client, deadline.Token))
            {
                await Task.Delay(5, deadline.Token);
            }

            double ready = clock.Elapsed.TotalMilliseconds;
            await client.GetStringAsync("/cart", deadline.Token);
            var start = new Start(firstRequest, ready, clock.Elapsed.TotalMilliseconds, process.TotalProcessorTime.TotalMilliseconds);
            process.StandardInput.Close();
            await process.StandardOutput.ReadToEndAsync(deadline.Token);
            return start;
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
            home.Delete(recursive: true);
        }
    }

    public static ProcessStartInfo Command(string environment, bool hasLine, string home)
    {
        var command = new ProcessStartInfo(Environment.ProcessPath!, ["application", hasLine ? "with" : "without"])
        {
            WorkingDirectory = home,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["ASPNETCORE_ENVIRONMENT"] = environment, ["HOME"] = home, ["TMPDIR"] = home },
        };
        if (environment == Environments.Production)
        {
            command.Environment["GOSSIP_KEY"] = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
            command.Environment["Gossip__Registry"] = Path.Combine(home, "registry");
        }

        return command;
    }

    private static async Task<Uri> ReadAddressAsync(StreamReader log, CancellationToken cancellationToken)
    {
        List<string> lines = [];
        while (await log.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line.Split(Listening) is [_, string address])
            {
                return new Uri(address);
            }

            lines.Add(line);
        }

        throw new InvalidOperationException($"The application ended before it listened:\n{string.Join('\n', lines)}");
    }

    private static async Task<bool> IsReadyAsync(HttpClient client, CancellationToken cancellationToken)
    {
        using HttpResponseMessage health = await client.GetAsync("/health", cancellationToken);
        return health.IsSuccessStatusCode;
    }
}
