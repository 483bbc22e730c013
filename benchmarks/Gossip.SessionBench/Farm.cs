using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using Gossip.Security;

namespace Gossip.SessionBench;

/// <summary>The instances of the application with one store, each in its own process, and their visitors.</summary>
internal sealed class Farm(string store, Server? server = null) : IAsyncDisposable
{
    public const string KeyFile = "cluster.key";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-session-bench-");
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<Process> _processes = [];
    private readonly List<IPEndPoint> _instances = [];
    private readonly List<Visitor> _visitors = [];

    /// <summary>Lets a process end with this one, and gives all .NET processes the same settings.</summary>
    public static ProcessStartInfo Prepare(ProcessStartInfo start)
    {
        (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);

        // Many virtual machines hide the processor's cache from .NET, which then collects garbage after every 256 KiB. This is what it does with a cache.
        start.Environment["DOTNET_GCgen0size"] = "0x1000000";
        return start;
    }

    /// <summary>Starts the instances, and gives the store its entries and each visitor a session.</summary>
    public async Task StartAsync(int instances, int visitors)
    {
        string address = server?.Address ?? "";
        await File.WriteAllBytesAsync(Path.Combine(_folder.FullName, KeyFile), Keyring.GenerateKey());
        while (_processes.Count < instances)
        {
            _processes.Add(Process.Start(Prepare(new ProcessStartInfo(Environment.ProcessPath!, ["instance", store, address, _folder.FullName])))!);
            string[] ready = (await _processes[^1].StandardOutput.ReadLineAsync())?.Split(' ') ?? throw new InvalidOperationException($"An instance with {store} has ended.");
            _instances.Add(IPEndPoint.Parse(ready[0]));
            address = ready[1];
        }

        await _client.GetStringAsync($"http://{_instances[0]}/fill");
        while (_visitors.Count < visitors)
        {
            _visitors.Add(new Visitor(_instances, _visitors.Count));
            await _visitors[^1].BeginSessionAsync();
        }
    }

    /// <summary>The median and the 99th percentile of single calls on one instance, in microseconds.</summary>
    /// <param name="calls">"gets" or "sets".</param>
    /// <param name="seconds">How long to measure.</param>
    public async Task<double[]> TimeAsync(string calls, double seconds) =>
        (await _client.GetFromJsonAsync<double[]>($"http://{_instances[0]}/{calls}?seconds={seconds}"))!;

    /// <summary>Lets each visitor send one request after another.</summary>
    /// <returns>The requests a second of all instances, and the processor time that they and the server take for one, in microseconds.</returns>
    public async Task<(double Rate, double Cost)> LoadAsync(bool writes, double seconds)
    {
        double before = ProcessorTime();
        long began = Stopwatch.GetTimestamp();
        int[] counts = await Task.WhenAll(_visitors.Select(async visitor =>
        {
            int count = 0;
            for (; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; count++)
            {
                await visitor.RequestAsync(writes);
            }

            return count;
        }));
        return (counts.Sum() / Stopwatch.GetElapsedTime(began).TotalSeconds, (ProcessorTime() - before) / counts.Sum());
    }

    public async ValueTask DisposeAsync()
    {
        _visitors.ForEach(visitor => visitor.Dispose());
        _client.Dispose();
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private double ProcessorTime() => _processes.Append(server?.Process).Sum(process => process?.TotalProcessorTime.TotalMicroseconds ?? 0);
}
