using System.Diagnostics;
using System.Net;
using System.Text.Json;
using System.Threading.RateLimiting;
using Gossip.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisRateLimiting;
using StackExchange.Redis;

namespace Gossip.RateLimitBench;

/// <summary>One process. It asks a partitioned limiter as the middleware does, for 1,000 keys whose limit is never reached.</summary>
internal static class Instance
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 1000).Select(user => $"user-{user}")];
    private static readonly TimeSpan Window = TimeSpan.FromHours(1);

    /// <summary>Prints the address for the next instance, and then the result of each phase that it reads.</summary>
    public static async Task RunAsync(string system, string address)
    {
        using IHost? host = system == "gossip" ? await StartHostAsync(address) : null;
        await using ConnectionMultiplexer? redis = host is null ? await ConnectionMultiplexer.ConnectAsync($"{address},abortConnect=false,asyncTimeout=60000") : null;
        var context = new DefaultHttpContext { RequestServices = host?.Services! };
        await using PartitionedRateLimiter<string> limiter = PartitionedRateLimiter.Create<string, string>(key => redis is null
            ? GossipRateLimitPartition.GetFixedWindowLimiter(context, "api", key, _ => new() { PermitLimit = int.MaxValue, Window = Window })
            : RedisRateLimitPartition.GetFixedWindowRateLimiter(
                key, _ => new() { PermitLimit = int.MaxValue, Window = Window, ConnectionMultiplexerFactory = () => redis }));

        Console.WriteLine(host is null ? address : $"{host.Services.GetRequiredService<Cluster>().LocalMember.EndPoint}");
        using var input = new StreamReader(Console.OpenStandardInput());
        while (await input.ReadLineAsync() is { } line)
        {
            Phase phase = JsonSerializer.Deserialize<Phase>(line)!;
            long started = Stopwatch.GetTimestamp();
            double[][] callers = await Task.WhenAll(Enumerable.Range(0, phase.Callers).Select(_ => Task.Run(() => CallAsync(limiter, phase))));
            double seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
            double[] times = [.. callers.SelectMany(caller => caller).Order()];
            Console.WriteLine(JsonSerializer.Serialize(new Result(seconds, times[times.Length / 2], times[times.Length * 99 / 100])));
        }
    }

    public static async Task<IHost> StartHostAsync(string seed, Action<IServiceCollection>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        configure?.Invoke(builder.Services);

        // With this timeout no decision is made alone, which would be quicker.
        builder.Services.AddGossip(options =>
        {
            options.NodeName = $"{Environment.ProcessId}";
            options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
            options.Seeds = seed.Length > 0 ? [seed] : [];
        }).AddRateLimiting(options => options.Timeout = TimeSpan.FromMinutes(1));
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task<double[]> CallAsync(PartitionedRateLimiter<string> limiter, Phase phase)
    {
        double[] times = new double[phase.Decisions];
        for (int i = 0; i < times.Length; i++)
        {
            await (phase.Pauses ? Task.Delay(1) : Task.CompletedTask);
            string key = Keys[Random.Shared.Next(Keys.Length)];
            long started = Stopwatch.GetTimestamp();
            if (limiter.AttemptAcquire(key).IsAcquired || !(await limiter.AcquireAsync(key)).IsAcquired)
            {
                throw new InvalidOperationException("A request was admitted without being counted, or was refused.");
            }

            times[i] = Stopwatch.GetElapsedTime(started).TotalMicroseconds;
        }

        return times;
    }
}
