using System.CommandLine;
using Gossip.Benchmarks;
using Gossip.SignalRBench;

var root = new RootCommand("Compares the backplane of SignalR with that for Redis: three servers with 300 clients, all in this process.")
{
    Turns.Rounds, Turns.WarmUp, Turns.Milliseconds,
};
root.SetAction(async parsed =>
{
    await using Turns<Backplane> turns = Turns.Of<Backplane>(parsed);
    foreach (string system in (string[])["redis", "gossip"])
    {
        await turns.AddAsync(system, new Backplane(), backplane => backplane.StartAsync(system));
    }

    await turns.TakeAsync("messages", backplane => backplane.LatencyAsync(Turns.Seconds(parsed)), backplane => backplane.RateAsync(Turns.Seconds(parsed)));
    return turns.ExitCode;
});
return await root.Parse(args).InvokeAsync();
