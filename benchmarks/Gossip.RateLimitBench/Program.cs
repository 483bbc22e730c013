using System.CommandLine;
using Gossip.Benchmarks;
using Gossip.RateLimitBench;

var system = new Argument<string>("system");
var address = new Argument<string>("address");
var instance = new Command("instance") { system, address };
instance.Hidden = true;
instance.SetAction(parsed => Instance.RunAsync(parsed.GetValue(system)!, parsed.GetValue(address)!));

var memory = new Command("memory", "Sends 100,000 and 1,000,000 different keys through the middleware, and measures the heap.");
memory.SetAction(_ => Memory.MeasureAsync());

var root = new RootCommand("Compares rate limits with RedisRateLimiting: three instances, each in its own process.") { Turns.Rounds, Turns.WarmUp, instance, memory };
root.SetAction(async parsed =>
{
    await using Turns<Application> turns = Turns.Of<Application>(parsed);
    foreach (string name in (string[])["redis", "gossip"])
    {
        await turns.AddAsync(name, new Application(), application => application.StartAsync(name));
    }

    await turns.TakeAsync("decisions", application => application.LatencyAsync(), application => application.RateAsync());
    return turns.ExitCode;
});
return await root.Parse(args).InvokeAsync();
