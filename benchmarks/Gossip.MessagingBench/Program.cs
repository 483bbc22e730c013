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

var lengths = new Option<int[]>("--bytes") { Description = "The lengths of the messages.", DefaultValueFactory = _ => [100, 10_000], AllowMultipleArgumentsPerToken = true };
var rate = new Option<int>("--rate") { Description = "The messages a second at which the latency is measured.", DefaultValueFactory = _ => 1000 };
var seconds = new Option<double>("--seconds") { Description = "How long the latency is measured, five times. The median counts.", DefaultValueFactory = _ => 2 };
var root = new RootCommand("Compares topics with Redis pub/sub: one publisher and two subscribers, each in its own process.") { lengths, rate, seconds, publish, subscribe };
root.SetAction(async parsed =>
{
    int port = FreePort();
    string command = $"redis-server --bind 127.0.0.1 --port {port} --save '' --appendonly no > /dev/null & cat; kill $!";

    // It ends with this process, even if that is killed.
    using var redis = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", command]) { RedirectStandardInput = true })!;
    try
    {
        foreach (int length in parsed.GetValue(lengths)!)
        {
            foreach ((string name, string server) in new[] { ("redis", $"127.0.0.1:{port}"), ("gossip", ""), ("sockets", "") })
            {
                await using Comparison comparison = await Comparison.StartAsync(name, server);

                // Until .NET has compiled the hot code.
                await comparison.LatencyAsync(length, 4 * parsed.GetValue(rate), seconds: 10);
                var latencies = new (double Median, double Percentile99)[5];
                for (int i = 0; i < latencies.Length; i++)
                {
                    latencies[i] = await comparison.LatencyAsync(length, parsed.GetValue(rate), parsed.GetValue(seconds));
                }

                int highest = await comparison.HighestRateAsync(length, seconds: 1);
                Console.WriteLine(JsonSerializer.Serialize(new
                {
                    who = name,
                    bytes = length,
                    median_us = Math.Round(latencies.Select(latency => latency.Median).Order().ElementAt(2)),
                    p99_us = Math.Round(latencies.Select(latency => latency.Percentile99).Order().ElementAt(2)),
                    messages_per_second = highest,
                }));
            }
        }
    }
    finally
    {
        redis.StandardInput.Close();
        await redis.WaitForExitAsync();
    }
});
return await root.Parse(args).InvokeAsync();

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
