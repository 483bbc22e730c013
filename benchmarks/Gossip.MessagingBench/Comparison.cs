using System.Diagnostics;
using System.Text.Json;
using Gossip.Benchmarks;

namespace Gossip.MessagingBench;

/// <summary>One publisher and two subscribers, each in its own process, connected by one system.</summary>
internal sealed class Comparison : IAsyncDisposable
{
    /// <summary>A batch has at most this many messages and bytes. It fits into the buffers of every system, so none has to drop messages.</summary>
    private const int BatchCount = 50_000, BatchBytes = 16_000_000;

    /// <summary>How long a phase may be late. After that, its last message counts as lost.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly List<Process> _processes = [];
    private Server? _server;

    /// <summary>Starts the processes.</summary>
    /// <param name="system">"gossip", "redis", "valkey", "garnet", "nats" or "sockets".</param>
    /// <param name="program">This program, or another build of it.</param>
    public async Task StartAsync(string system, string program)
    {
        _server = await Server.StartAsync(system);
        string publisher = await StartProcessAsync(program, "publish", system, _server?.Address ?? "");
        await Task.WhenAll(StartProcessAsync(program, "subscribe", system, publisher), StartProcessAsync(program, "subscribe", system, publisher));
    }

    /// <summary>The latency at a moderate rate: the worse one of the two subscribers.</summary>
    public async Task<object> LatencyAsync(int length, int rate, double seconds)
    {
        (_, Arrived[] arrived) = await RunAsync(new Phase(length, Math.Max(1, (int)(rate * seconds)), rate));
        return new { bytes = length, median_us = arrived.Max(subscriber => subscriber.Median), p99_us = arrived.Max(subscriber => subscriber.Percentile99) };
    }

    /// <summary>Publishes batches as fast as possible. Each is timed until both subscribers have all of it.</summary>
    public async Task<object> RateAsync(int length, double seconds)
    {
        var batch = new Phase(length, Math.Clamp(BatchBytes / length, 1, BatchCount), Rate: null);
        (double before, double elapsed, long count) = (Child.ProcessorTime(_processes, _server), 0, 0);
        for (; elapsed < seconds; count += batch.Count)
        {
            (long began, Arrived[] arrived) = await RunAsync(batch);
            elapsed += Stopwatch.GetElapsedTime(began, arrived.Max(subscriber => subscriber.At)).TotalSeconds;
        }

        return new { bytes = length, messages_per_second = count / elapsed, processor_us = (Child.ProcessorTime(_processes, _server) - before) / count };
    }

    public async ValueTask DisposeAsync() => await Child.EndAsync(_processes, _server);

    private async Task<(long Began, Arrived[] Arrived)> RunAsync(Phase phase)
    {
        using var deadline = new CancellationTokenSource(Patience + TimeSpan.FromSeconds((phase.Count / phase.Rate) ?? 0));
        await _processes[0].StandardInput.WriteLineAsync(JsonSerializer.Serialize(phase));
        Arrived[] arrived = [await ReadAsync<Arrived>(_processes[1]), await ReadAsync<Arrived>(_processes[2])];
        return arrived.All(subscriber => subscriber.Count == phase.Count)
            ? (await ReadAsync<long>(_processes[0]), arrived)
            : throw new InvalidOperationException($"Only {arrived.Min(subscriber => subscriber.Count)} of {phase.Count} messages have arrived.");

        async Task<T> ReadAsync<T>(Process process) => JsonSerializer.Deserialize<T>(await process.ReadLineAsync(deadline.Token))!;
    }

    /// <returns>The first line of the process.</returns>
    private Task<string> StartProcessAsync(string program, params string[] arguments)
    {
        _processes.Add(Child.Start(program, arguments));
        return _processes[^1].ReadLineAsync();
    }
}
