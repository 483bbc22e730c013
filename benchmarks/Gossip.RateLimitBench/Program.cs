using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Gossip.RateLimitBench;

var system = new Argument<string>("system");
var address = new Argument<string>("address");
var instance = new Command("instance") { system, address };
instance.Hidden = true;
instance.SetAction(parsed => Instance.RunAsync(parsed.GetValue(system)!, parsed.GetValue(address)!));

var memory = new Command("memory", "Sends 100,000 and 1,000,000 different keys through the middleware, and measures the heap.");
memory.SetAction(_ => Memory.MeasureAsync());

var rounds = new Option<int>("--rounds") { Description = "The number of rounds. The median counts.", DefaultValueFactory = _ => 9 };
var root = new RootCommand("Compares rate limits with RedisRateLimiting: three instances, each in its own process.") { rounds, instance, memory };
root.SetAction(async parsed =>
{
    int port = FreePort();
    string command = $"redis-server --bind 127.0.0.1 --port {port} --save '' --appendonly no > /dev/null & cat; kill $!";

    // It ends with this process, even if that is killed.
    using var server = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", command]) { RedirectStandardInput = true })!;
    try
    {
        await using Application redis = await Application.StartAsync("redis", $"127.0.0.1:{port}"), gossip = await Application.StartAsync("gossip", "");
        await CompareAsync([redis, gossip], parsed.GetValue(rounds));
    }
    finally
    {
        server.StandardInput.Close();
        await server.WaitForExitAsync();
    }
});
return await root.Parse(args).InvokeAsync();

// The systems take turns, because the load of a shared machine changes. The first rounds let .NET compile the hot code, and do not count.
static async Task CompareAsync(Application[] systems, int rounds)
{
    const int Warming = 3;
    var paced = new Phase(Callers: 1, Decisions: 250, Pauses: true);
    var busy = new Phase(Callers: 64, Decisions: 200, Pauses: false);
    List<(Application System, Result[] Paced, Result[] Busy)> results = [];
    foreach (Application system in Enumerable.Repeat(systems, Warming + rounds).SelectMany(round => round))
    {
        results.Add((system, await system.RunAsync(paced), await system.RunAsync(busy)));
    }

    foreach (var own in results.Skip(Warming * systems.Length).GroupBy(result => result.System))
    {
        // Each instance decides equally often, as behind round robin. So the slowest one counts, and not the owner.
        Console.WriteLine(JsonSerializer.Serialize(new
        {
            who = own.Key.Name,
            p10_us = Median(own.Select(round => round.Paced.Max(result => result.Percentile10))),
            median_us = Median(own.Select(round => round.Paced.Max(result => result.Median))),
            p99_us = Median(own.Select(round => round.Paced.Max(result => result.Percentile99))),
            median_us_by_instance = Enumerable.Range(0, Application.Instances).Select(i => Median(own.Select(round => round.Paced[i].Median))),
            decisions_per_second = Median(own.Select(round => Application.Instances * busy.Callers * busy.Decisions / round.Busy.Max(result => result.Seconds))),
        }));
    }
}

static double Median(IEnumerable<double> values) => Math.Round(values.Order().ElementAt(values.Count() / 2));

static int FreePort()
{
    using var listener = new TcpListener(IPAddress.Loopback, 0);
    listener.Start();
    return ((IPEndPoint)listener.LocalEndpoint).Port;
}
