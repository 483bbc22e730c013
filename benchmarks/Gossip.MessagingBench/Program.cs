using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Gossip.MessagingBench;

var system = new Argument<string>("system");
var address = new Argument<string>("address");
var publish = new Command("publish") { system, address };
publish.SetAction(async parsed =>
{
    await using IBus bus = await ConnectAsync(parsed.GetValue(system)!, parsed.GetValue(address)!);
    await Worker.PublishAsync(bus);
});
var subscribe = new Command("subscribe") { system, address };
subscribe.SetAction(async parsed =>
{
    await using IBus bus = await ConnectAsync(parsed.GetValue(system)!, parsed.GetValue(address)!);
    await Worker.SubscribeAsync(bus);
});

var busyLink = new Command("busy-link", "Compares a ping with a short message while a topic fills a slow line, over TLS.");
busyLink.SetAction(_ => BusyLink.MeasureAsync());

var entries = new Option<int[]>("--entries") { Description = "The numbers of entries.", DefaultValueFactory = _ => [100_000, 1_000_000], AllowMultipleArgumentsPerToken = true };
var mapSize = new Command("map-size", "Measures the memory of a map with confirmed writes, and a newcomer's time to ready.") { entries };
mapSize.SetAction(parsed => MapSize.MeasureAsync(parsed.GetValue(entries)!));

var lengths = new Option<int[]>("--bytes") { Description = "The lengths of the messages.", DefaultValueFactory = _ => [100, 10_000], AllowMultipleArgumentsPerToken = true };
var rate = new Option<int>("--rate") { Description = "The messages a second at which the latency is measured.", DefaultValueFactory = _ => 1000 };
var seconds = new Option<double>("--seconds") { Description = "How long the latency is measured in each round.", DefaultValueFactory = _ => 1 };
var rounds = new Option<int>("--rounds") { Description = "The number of rounds. The median counts.", DefaultValueFactory = _ => 35 };
var against = new Option<FileInfo>("--against") { Description = "This program as another commit builds it. Compares with that, and not with Redis." }.AcceptExistingOnly();
var root = new RootCommand("Compares topics with Redis pub/sub: one publisher and two subscribers, each in its own process.") { lengths, rate, seconds, rounds, against, publish, subscribe, busyLink, mapSize };
root.SetAction(async parsed =>
{
    if (parsed.GetValue(against) is { } otherBuild)
    {
        foreach (int length in parsed.GetValue(lengths)!)
        {
            await using Comparison other = await Comparison.StartAsync("gossip", "", otherBuild.FullName), own = await Comparison.StartAsync("gossip", "");
            await CompareAsync([other, own], length, parsed.GetValue(rate), parsed.GetValue(seconds), parsed.GetValue(rounds));
        }

        return;
    }

    int port = FreePort();
    string command = $"redis-server --bind 127.0.0.1 --port {port} --save '' --appendonly no > /dev/null & cat; kill $!";

    // It ends with this process, even if that is killed.
    using var server = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", command]) { RedirectStandardInput = true })!;
    try
    {
        foreach (int length in parsed.GetValue(lengths)!)
        {
            await using Comparison redis = await Comparison.StartAsync("redis", $"127.0.0.1:{port}"),
                gossip = await Comparison.StartAsync("gossip", ""),
                sockets = await Comparison.StartAsync("sockets", "");
            await CompareAsync([redis, gossip, sockets], length, parsed.GetValue(rate), parsed.GetValue(seconds), parsed.GetValue(rounds));
        }
    }
    finally
    {
        server.StandardInput.Close();
        await server.WaitForExitAsync();
    }
});
return await root.Parse(args).InvokeAsync();

// The systems take turns. On a shared machine, the 99th percentile changes tenfold within a minute, for bare sockets too.
static async Task CompareAsync(Comparison[] systems, int length, int rate, double seconds, int rounds)
{
    // .NET compiles a method again after 30 and after 60 calls, also one that runs once in a round or in a second. That delays messages.
    await InTurnsAsync(systems, 2 * rounds, system => system.LatencyAsync(length, 4 * rate, seconds / 3));
    var latencies = await InTurnsAsync(systems, rounds, system => system.LatencyAsync(length, rate, seconds));

    // One pause of the machine ends a search for the highest rate, so there are several.
    int searches = (rounds + 4) / 5;
    var rates = await InTurnsAsync(systems, searches, system => system.HighestRateAsync(length, seconds: 1));
    foreach (Comparison system in systems)
    {
        Console.WriteLine(JsonSerializer.Serialize(new
        {
            who = system.Name,
            bytes = length,
            median_us = Math.Round(latencies[system].Select(latency => latency.Median).Order().ElementAt(rounds / 2)),
            p99_us = Math.Round(latencies[system].Select(latency => latency.Percentile99).Order().ElementAt(rounds / 2)),
            messages_per_second = rates[system].Order().ElementAt(searches / 2),
            rates = rates[system],
        }));
    }
}

static async Task<ILookup<Comparison, T>> InTurnsAsync<T>(Comparison[] systems, int rounds, Func<Comparison, Task<T>> measure)
{
    List<(Comparison System, T Value)> results = [];
    foreach (Comparison system in Enumerable.Repeat(systems, rounds).SelectMany(round => round))
    {
        results.Add((system, await measure(system)));
    }

    return results.ToLookup(result => result.System, result => result.Value);
}

static Task<IBus> ConnectAsync(string system, string address) => system switch
{
    "redis" => RedisBus.ConnectAsync(address),
    "sockets" => SocketBus.StartAsync(address),
    _ => GossipBus.StartAsync(address),
};

static int FreePort()
{
    using var listener = new TcpListener(IPAddress.Loopback, 0);
    listener.Start();
    return ((IPEndPoint)listener.LocalEndpoint).Port;
}
