using System.Diagnostics;
using System.Text.Json;

namespace Gossip.RateLimitBench;

/// <summary>Three instances, each in its own process, that count with one system.</summary>
internal sealed class Application(string name) : IAsyncDisposable
{
    public const int Instances = 3;

    private readonly List<Process> _processes = [];

    public string Name => name;

    /// <param name="system">"gossip" or "redis".</param>
    /// <param name="address">The address of the server, if the system has one.</param>
    public static async Task<Application> StartAsync(string system, string address)
    {
        var application = new Application(system);
        for (int i = 0; i < Instances; i++)
        {
            var start = new ProcessStartInfo(Environment.ProcessPath!, ["instance", system, address]) { RedirectStandardInput = true, RedirectStandardOutput = true };

            // Many virtual machines hide the processor's cache from .NET, which then collects garbage after every 256 KiB. This is what it does with a cache.
            start.Environment["DOTNET_GCgen0size"] = "0x1000000";
            application._processes.Add(Process.Start(start)!);
            address = await ReadAsync(application._processes[i]);
        }

        return application;
    }

    /// <summary>Runs a phase on all instances at the same time.</summary>
    public Task<Result[]> RunAsync(Phase phase) => Task.WhenAll(_processes.Select(async process =>
    {
        await process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(phase));
        return JsonSerializer.Deserialize<Result>(await ReadAsync(process))!;
    }));

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }

    private static async Task<string> ReadAsync(Process process) =>
        await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("An instance has ended.");
}

/// <summary>What each instance does: so many callers each get so many decisions, one after the other, perhaps with short pauses.</summary>
internal sealed record Phase(int Callers, int Decisions, bool Pauses);

/// <summary>How long a phase took on one instance, and its decisions in microseconds.</summary>
internal sealed record Result(double Seconds, double Percentile10, double Median, double Percentile99);
