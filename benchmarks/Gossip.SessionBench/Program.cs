using System.CommandLine;
using System.Text.Json;
using Gossip.SessionBench;

if (args is ["instance", string kind, string address, string folder])
{
    await Instance.RunAsync(kind, address, folder);
    return 0;
}

var instances = new Option<int>("--instances") { Description = "The number of instances for each store.", DefaultValueFactory = _ => 3 };
var visitors = new Option<int>("--visitors") { Description = "The number of concurrent requests for pages.", DefaultValueFactory = _ => 32 };
var rounds = new Option<int>("--rounds") { Description = "The number of rounds. The median counts.", DefaultValueFactory = _ => 9 };
var warmUp = new Option<int>("--warm-up") { Description = "The number of rounds before them, in which .NET compiles.", DefaultValueFactory = _ => 6 };
var seconds = new Option<double>("--seconds") { Description = "How long each page is requested in a round. Single calls get a quarter.", DefaultValueFactory = _ => 1 };
var root = new RootCommand("Compares the distributed cache with Redis and Garnet: single calls with 1 KB, and pages with a session of 1 KB.")
{
    instances, visitors, rounds, warmUp, seconds,
};
root.SetAction(async parsed =>
{
    if (parsed.GetValue(instances) < 1 || parsed.GetValue(visitors) < 1 || parsed.GetValue(rounds) < 1 || !(parsed.GetValue(seconds) > 0))
    {
        await Console.Error.WriteLineAsync("--instances, --visitors, --rounds and --seconds must be above zero.");
        return 1;
    }

    await using Server redisServer = await Server.StartRedisAsync(), garnetServer = await Server.StartGarnetAsync();
    await using Farm redis = new("redis", redisServer), garnet = new("garnet", garnetServer), gossip = new("gossip");
    Farm[] farms = [redis, garnet, gossip];
    foreach (Farm farm in farms)
    {
        await farm.StartAsync(parsed.GetValue(instances), parsed.GetValue(visitors));
    }

    await MeasureAsync(farms, parsed.GetValue(warmUp), parsed.GetValue(seconds));
    ILookup<(Farm, string Figure), double> results = await MeasureAsync(farms, parsed.GetValue(rounds), parsed.GetValue(seconds));
    foreach (string figure in results.Select(result => result.Key.Figure).Distinct())
    {
        // Each ratio is of two figures that were taken one after the other.
        double[] ratios = [.. results[(gossip, figure)].Zip(results[(redis, figure)], (own, other) => own / other).Order()];
        Console.WriteLine(JsonSerializer.Serialize(new
        {
            figure,
            instances = parsed.GetValue(instances),
            gossip = Math.Round(Median(results[(gossip, figure)]), 2),
            redis = Math.Round(Median(results[(redis, figure)]), 2),
            garnet = Math.Round(Median(results[(garnet, figure)]), 2),
            gossip_to_redis = Math.Round(Median(ratios), 6),
            lowest_ratio = Math.Round(ratios[0], 6),
            highest_ratio = Math.Round(ratios[^1], 6),
        }));
    }

    return 0;
});
return await root.Parse(args).InvokeAsync();

// The stores take turns for each figure, and another one begins each round, because the speed of a shared machine changes within seconds.
static async Task<ILookup<(Farm, string), double>> MeasureAsync(Farm[] farms, int rounds, double seconds)
{
    List<(Farm Farm, string Figure, double Value)> results = [];
    for (int round = 0; round < rounds; round++)
    {
        Farm[] turns = [.. farms[(round % farms.Length)..], .. farms[..(round % farms.Length)]];
        foreach (string call in new[] { "get", "set" })
        {
            foreach (Farm farm in turns)
            {
                double[] times = await farm.TimeAsync($"{call}s", seconds / 4);
                results.AddRange((farm, $"{call}_median_us", times[0]), (farm, $"{call}_p99_us", times[1]));
            }
        }

        foreach (string page in new[] { "reading", "writing" })
        {
            foreach (Farm farm in turns)
            {
                (double rate, double cost) = await farm.LoadAsync(writes: page == "writing", seconds);
                results.AddRange((farm, $"{page}_pages_per_second", rate), (farm, $"{page}_page_processor_us", cost));
            }
        }
    }

    return results.ToLookup(result => (result.Farm, result.Figure), result => result.Value);
}

static double Median(IEnumerable<double> values) => values.Order().ElementAt(values.Count() / 2);
