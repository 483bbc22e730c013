using System.Diagnostics;
using System.Globalization;
using System.Runtime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.SessionBench;

/// <summary>One instance of the measured application. The stores differ only in how they share sessions and keys.</summary>
internal static class Instance
{
    private const int ValueLength = 1024;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 1000).Select(number => new Guid(number, 0, 0, new byte[8]).ToString())];

    /// <summary>What a session has.</summary>
    private static readonly DistributedCacheEntryOptions Expiry = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    /// <summary>Prints its address and its seed, and runs until its standard input ends.</summary>
    /// <param name="store">"sockets", "gossip", a server, or the last two, as in "gossip+redis".</param>
    /// <param name="address">The server, if there is one.</param>
    /// <param name="folder">A folder that all instances share, for the registry, or the keys of the session's cookie.</param>
    /// <param name="seed">Another instance with bare sockets. Empty for the first.</param>
    public static async Task RunAsync(string store, string address, string folder, string seed)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Error).AddConsole(options => options.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddSession();
        if (store.EndsWith("postgres", StringComparison.Ordinal))
        {
            builder.Services.AddDistributedPostgresCache(options =>
            {
                (options.ConnectionString, options.SchemaName, options.TableName) = (address, "public", "cache");
                options.CreateIfNotExists = options.UseWAL = true;
            });
        }
        else if (store == "sockets")
        {
            builder.Services.AddSingleton<IDistributedCache>(_ => new SocketCache(seed));
        }
        else if (store != "gossip")
        {
            builder.Services.AddStackExchangeRedisCache(options => options.Configuration = address);
        }
        else
        {
            builder.Services.AddDistributedMemoryCache();
        }

        if (store.StartsWith("gossip", StringComparison.Ordinal))
        {
            byte[] clusterKey = await File.ReadAllBytesAsync(Path.Combine(folder, Farm.KeyFile));
            builder.Configuration["ClusterKey"] = Convert.ToBase64String(clusterKey);
            builder.Configuration["Gossip:Keys"] = "config:ClusterKey";
            builder.Configuration["Gossip:Registry"] = Path.Combine(folder, "registry");
            builder.Configuration["Gossip:KeyFolder"] = Path.Combine(folder, $"{Environment.ProcessId}");
            builder.Configuration["Gossip:NodeName"] = $"{Environment.ProcessId}";
            builder.Configuration["Gossip:BindEndPoints"] = "127.0.0.1:0";
            builder.Configuration["Gossip:DistributedCache:Store"] = store == "gossip" ? "None" : "Behind";
            builder.AddGossip();
        }
        else
        {
            builder.Services.AddDataProtection().SetApplicationName("bench").PersistKeysToFileSystem(new DirectoryInfo(folder));
        }

        await using WebApplication app = builder.Build();
        IDistributedCache cache = app.Services.GetRequiredService<IDistributedCache>();
        byte[] value = new byte[ValueLength];
        app.UseSession();
        app.Run(context => context.Request.Path.Value switch
        {
            "/read" => PageAsync(context, writes: false),
            "/write" => PageAsync(context, writes: true),
            "/compiler" => context.Response.WriteAsJsonAsync(JitInfo.GetCompilationTime()),
            "/allocated" => context.Response.WriteAsJsonAsync(GC.GetTotalAllocatedBytes(precise: true)),
            "/fill" => Parallel.ForEachAsync(Keys, async (key, token) => await cache.SetAsync(key, value, Expiry, token)),
            "/gets" => TimeAsync(context, async key => _ = await cache.GetAsync(key) ?? throw new InvalidOperationException($"{key} is missing.")),
            _ => TimeAsync(context, key => cache.SetAsync(key, value, Expiry)),
        });
        await app.StartAsync();
        Console.WriteLine($"{new Uri(app.Urls.Single()).Authority} {(cache as SocketCache)?.Seed}");
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
    }

    /// <summary>Loads the session asynchronously, as Redis needs it. The count in the answer shows that no write was lost.</summary>
    private static async Task PageAsync(HttpContext context, bool writes)
    {
        await context.Session.LoadAsync();
        byte[] state = context.Session.Get("state") ?? new byte[ValueLength];
        int count = BitConverter.ToInt32(state) + (writes ? 1 : 0);
        if (writes)
        {
            BitConverter.TryWriteBytes(state, count);
            context.Session.Set("state", state);
        }

        // An answer without a body is sent after the middleware has stored or refreshed the session.
        context.Response.Headers["Count"] = count.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Makes one call after another. Answers with the median and the 99th percentile of their times, in microseconds, and their number.
    /// </summary>
    private static async Task TimeAsync(HttpContext context, Func<string, Task> call)
    {
        var duration = TimeSpan.FromSeconds(double.Parse(context.Request.Query["seconds"]!, CultureInfo.InvariantCulture));
        List<long> times = [];
        for (long began = Stopwatch.GetTimestamp(), now = began; Stopwatch.GetElapsedTime(began, now) < duration && times.Count < 100_000;)
        {
            long before = now;
            await call(Keys[times.Count % Keys.Length]);
            now = Stopwatch.GetTimestamp();
            times.Add(now - before);
        }

        times.Sort();
        double median = times[times.Count / 2] * 1e6 / Stopwatch.Frequency;
        double p99 = times[times.Count * 99 / 100] * 1e6 / Stopwatch.Frequency;
        await context.Response.WriteAsJsonAsync(new[] { median, p99, times.Count });
    }
}
