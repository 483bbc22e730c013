using System.Diagnostics;
using System.Text.Json;

namespace Gossip.MessagingBench;

/// <summary>One publisher and two subscribers, each in its own process, connected by one system.</summary>
internal sealed class Comparison : IAsyncDisposable
{
    /// <summary>A subscriber keeps up if its last message is no later than this.</summary>
    private static readonly TimeSpan LongestDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How long the last message of a phase is waited for.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly List<Process> _processes = [];
    private int _phase;

    public required string Name { get; init; }

    public required string Program { get; init; }

    /// <summary>Starts the processes.</summary>
    /// <param name="system">"gossip", "redis" or "sockets".</param>
    /// <param name="address">The address of the server, if the system has one.</param>
    /// <param name="otherBuild">This program as another commit builds it, to run in place of this one.</param>
    public static async Task<Comparison> StartAsync(string system, string address, string? otherBuild = null)
    {
        var comparison = new Comparison { Name = otherBuild ?? system, Program = otherBuild ?? Environment.ProcessPath! };
        string publisher = await comparison.StartProcessAsync("publish", system, address);
        await comparison.StartProcessAsync("subscribe", system, publisher);
        await comparison.StartProcessAsync("subscribe", system, publisher);
        return comparison;
    }

    /// <summary>The latency at a moderate rate: the worse one of the two subscribers.</summary>
    public async Task<(double Median, double Percentile99)> LatencyAsync(int length, int rate, double seconds)
    {
        (_, Arrived[] arrived) = await RunAsync(length, rate, seconds);
        return arrived.Length == 2 && arrived.All(subscriber => subscriber.Lost == 0)
            ? (arrived.Max(subscriber => subscriber.Median), arrived.Max(subscriber => subscriber.Percentile99))
            : throw new InvalidOperationException($"Messages were lost at {rate} a second.");
    }

    /// <summary>The highest rate, in messages a second, that the publisher reaches and both subscribers keep up with, without losing any.</summary>
    public async Task<int> HighestRateAsync(int length, double seconds)
    {
        int kept = 0;
        int step = 4000;
        while (await KeepsUpAsync(step))
        {
            kept = step;
            step *= 2;
        }

        // Between the last rate that worked and the first that did not, to an eighth.
        for (int width = kept / 2; width >= Math.Max(1, kept / 8); width /= 2)
        {
            if (await KeepsUpAsync(kept + width))
            {
                kept += width;
            }
        }

        return kept;

        async Task<bool> KeepsUpAsync(int rate)
        {
            (Published published, Arrived[] arrived) = await RunAsync(length, rate, seconds);
            return published.Seconds < seconds + LongestDelay.TotalSeconds
                && arrived.Length == 2
                && arrived.All(subscriber => subscriber.Lost == 0 && subscriber.Last < LongestDelay.TotalMicroseconds);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }

    private async Task<(Published Published, Arrived[] Arrived)> RunAsync(int length, int rate, double seconds)
    {
        int number = _phase++;
        await _processes[0].StandardInput.WriteLineAsync(JsonSerializer.Serialize(new Phase(number, length, rate, seconds)));
        Published published = JsonSerializer.Deserialize<Published>((await _processes[0].StandardOutput.ReadLineAsync())!)!;
        List<Arrived> arrived = [];
        using var deadline = new CancellationTokenSource(Patience);
        foreach (Process subscriber in _processes[1..])
        {
            try
            {
                Arrived? result;
                do
                {
                    result = JsonSerializer.Deserialize<Arrived>((await subscriber.StandardOutput.ReadLineAsync(deadline.Token))!);
                }
                while (result!.Number < number);
                arrived.Add(result);
            }
            catch (OperationCanceledException)
            {
                // The last message was lost.
            }
        }

        return (published, [.. arrived]);
    }

    /// <summary>Starts this program with other arguments, and returns its first line.</summary>
    private async Task<string> StartProcessAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(Program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };

        // Many virtual machines hide the processor's cache from .NET, which then collects garbage after every 256 KiB. This is what it does with a cache.
        start.Environment["DOTNET_GCgen0size"] = "0x1000000";
        var process = Process.Start(start)!;
        _processes.Add(process);
        return await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException($"{string.Join(' ', arguments)} ended.");
    }
}
