using System.Diagnostics;
using System.Globalization;
using System.Runtime;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;

namespace Gossip.StartBench;

/// <summary>
/// An application that reads one cached value for as long as a line of its input says. It answers with the nanoseconds and the allocated
/// bytes of a hit, and the seconds that it has compiled so far.
/// </summary>
internal static class CacheReader
{
    /// <summary>Few enough that most batches are not interrupted.</summary>
    private const int HitsInBatch = 1000;

    public static async Task RunAsync(string kind)
    {
        string[] settings = kind == "shared-memory" ? ["Gossip:Share:MemoryCache=true"] : [];
        HostApplicationBuilder builder = Host.CreateApplicationBuilder([.. settings, "Gossip:Alone=true", "Logging:LogLevel:Default=None"]);
        builder.Services.AddDistributedMemoryCache().AddHybridCache();
        if (kind != "without")
        {
            builder.AddGossip();
        }

        using IHost host = builder.Build();
        await host.StartAsync();
        IMemoryCache memory = host.Services.GetRequiredService<IMemoryCache>();
        HybridCache hybrid = host.Services.GetRequiredService<HybridCache>();
        memory.Set("price", "10");
        await hybrid.SetAsync("offer", "Coffee", new() { Expiration = TimeSpan.FromDays(1), LocalCacheExpiration = TimeSpan.FromDays(1) });
        Console.WriteLine("ready");
        while (Console.ReadLine()?.Split(' ') is [string cache, string milliseconds])
        {
            Func<ValueTask> batch = cache == "memory" ? () => Read(memory) : () => ReadAsync(hybrid);
            double median = await TimeAsync(batch, TimeSpan.FromMilliseconds(int.Parse(milliseconds, CultureInfo.InvariantCulture)));
            long before = GC.GetAllocatedBytesForCurrentThread();
            await batch();
            long bytes = (GC.GetAllocatedBytesForCurrentThread() - before) / HitsInBatch;
            Console.WriteLine(FormattableString.Invariant($"{median} {bytes} {JitInfo.GetCompilationTime().TotalSeconds}"));
        }

        await host.StopAsync();
    }

    /// <returns>The nanoseconds of a hit in the median batch.</returns>
    private static async Task<double> TimeAsync(Func<ValueTask> batch, TimeSpan duration)
    {
        List<double> times = [];
        var turn = Stopwatch.StartNew();
        while (times.Count == 0 || turn.Elapsed < duration)
        {
            long began = Stopwatch.GetTimestamp();
            await batch();
            times.Add(Stopwatch.GetElapsedTime(began).TotalNanoseconds / HitsInBatch);
        }

        return times.Order().ElementAt(times.Count / 2);
    }

    private static ValueTask Read(IMemoryCache cache)
    {
        for (int hit = 0; hit < HitsInBatch; hit++)
        {
            _ = cache.Get("price") ?? throw new InvalidOperationException("The read was a miss.");
        }

        return default;
    }

    private static async ValueTask ReadAsync(HybridCache cache)
    {
        for (int hit = 0; hit < HitsInBatch; hit++)
        {
            await cache.GetOrCreateAsync<string>("offer", static _ => throw new InvalidOperationException("The read was a miss."));
        }
    }
}
