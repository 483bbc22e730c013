using System.CommandLine;
using Gossip.Benchmarks;
using Gossip.SessionBench;

if (args is ["instance", string kind, string address, string folder, .. var seed])
{
    // Without a server, the address is the seed, as for the programs of earlier versions.
    await Instance.RunAsync(kind, address, folder, seed.SingleOrDefault(address));
    return 0;
}

Option<int> instances = Turns.Count("--instances", "The number of instances for each store.", 3);
Option<int> visitors = Turns.Count("--visitors", "The number of concurrent requests for pages.", 32);
var earlier = new Option<string>("--earlier") { Description = "This program as another commit builds it. Replaces Valkey and Garnet." };
var stores = new Option<bool>("--stores") { Description = "Compares Redis and PostgreSQL alone with each of them behind Gossip." };
var counts = new Option<bool>("--counts") { Description = "Counts system calls, thread switches and allocations. Needs perf and root." };
var root = new RootCommand(
    "Compares the distributed cache with Redis, Valkey, Garnet and bare sockets: single calls with 1 KB, and pages with a session of 1 KB.")
{
    instances, visitors, earlier, stores, counts, Turns.Rounds, Turns.WarmUp, Turns.Milliseconds,
};
root.SetAction(async parsed =>
{
    await using Turns<Farm> turns = Turns.Of<Farm>(parsed);
    string[] compared = parsed.GetValue(stores) ? ["redis", "gossip+redis", "postgres", "gossip+postgres"]
        : parsed.GetValue(earlier) is null ? ["redis", "valkey", "garnet", "sockets", "gossip"]
        : ["redis", "sockets", "earlier", "gossip"];
    if (parsed.GetValue(counts))
    {
        compared = parsed.GetValue(earlier) is null ? ["sockets", "gossip"] : ["sockets", "earlier", "gossip"];
    }

    foreach (string store in compared)
    {
        await turns.AddAsync(store, store == "earlier" ? new Farm("gossip", parsed.GetValue(earlier)) : new Farm(store), farm => farm.StartAsync(parsed.GetValue(instances), parsed.GetValue(visitors)));
    }

    double seconds = Turns.Seconds(parsed);
    if (parsed.GetValue(counts))
    {
        await turns.TakeAsync(
            $"{parsed.GetValue(instances)} instances",
            farm => farm.CountWritesAsync(seconds),
            farm => farm.CountPagesAsync(PageMix.Reading, seconds),
            farm => farm.CountPagesAsync(PageMix.Writing, seconds));
        return turns.ExitCode;
    }

    turns.CompilerTime = farm => farm.CompilerTimeAsync();
    await turns.TakeAsync(
        $"{parsed.GetValue(instances)} instances",
        farm => farm.TimeAsync("get", seconds / 4),
        farm => farm.TimeAsync("set", seconds / 4),
        farm => farm.TimePageAsync(seconds / 4),
        farm => farm.LoadAsync(PageMix.Reading, seconds),
        farm => farm.LoadAsync(PageMix.Mixed, seconds),
        farm => farm.LoadAsync(PageMix.Writing, seconds));
    return turns.ExitCode;
});
return await root.Parse(args).InvokeAsync();
