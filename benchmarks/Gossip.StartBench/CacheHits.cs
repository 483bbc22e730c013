using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Gossip.Benchmarks;

namespace Gossip.StartBench;

/// <summary>Compares the time of a hit in the local caches. Each system is a process that runs a <see cref="CacheReader"/>.</summary>
internal sealed class CacheHits(string program, string kind) : IAsyncDisposable
{
    private readonly Process _reader = Child.Start(program, "cache-reader", kind);
    private TimeSpan _compilerTime;

    public static Task<int> CompareAsync(string[] args)
    {
        var earlier = new Option<string>("--earlier") { Description = "This program with the libraries of another commit." };
        var root = new RootCommand("Compares a hit in IMemoryCache and HybridCache: without Gossip, with it, and with Share:MemoryCache.")
        {
            earlier, Turns.Rounds, Turns.WarmUp, Turns.Milliseconds,
        };
        root.SetAction(async parsed =>
        {
            await using Turns<CacheHits> turns = Turns.Of<CacheHits>(parsed);
            string[] kinds = ["without", "with", "shared-memory"];
            foreach (string kind in kinds)
            {
                await turns.AddAsync(kind, new CacheHits(Environment.ProcessPath!, kind), hits => hits._reader.ReadLineAsync());
            }

            if (parsed.GetValue(earlier) is { } other)
            {
                await turns.AddAsync("earlier", new CacheHits(other, "with"), hits => hits._reader.ReadLineAsync());
            }

            turns.CompilerTime = hits => Task.FromResult(hits._compilerTime);
            int turn = parsed.GetValue(Turns.Milliseconds);
            await turns.TakeAsync("hits", hits => hits.TimeAsync("memory", turn), hits => hits.TimeAsync("hybrid", turn));
            return turns.ExitCode;
        });
        return root.Parse(args).InvokeAsync();
    }

    public async ValueTask DisposeAsync() => await Child.EndAsync([_reader], server: null);

    private async Task<object> TimeAsync(string cache, int milliseconds)
    {
        await _reader.StandardInput.WriteLineAsync($"{cache} {milliseconds}");
        double[] figures = [.. (await _reader.ReadLineAsync()).Split(' ').Select(word => double.Parse(word, CultureInfo.InvariantCulture))];
        _compilerTime = TimeSpan.FromSeconds(figures[2]);
        return new { cache, nanoseconds = figures[0], bytes = figures[1] };
    }
}
