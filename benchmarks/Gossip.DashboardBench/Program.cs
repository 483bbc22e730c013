using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Gossip;
using Gossip.Benchmarks;
using Gossip.DashboardBench;
using Gossip.Messaging;

if (args is ["node", string count, string seed])
{
    await Node.RunAsync(int.Parse(count, CultureInfo.InvariantCulture), seed);
    return 0;
}

Option<int> members = Turns.Count("--members", "The number of members.", 500);
var root = new RootCommand("Measures what an open page of the dashboard costs its node, in turn with no page.") { members, Turns.Rounds, Turns.WarmUp, Turns.Milliseconds };
root.SetAction(async parsed =>
{
    await using Cluster other = await Node.StartClusterAsync("other");
    await using Messenger answering = Messenger.Start(other);
    using Process node = Child.Start(Environment.ProcessPath!, "node", $"{parsed.GetValue(members)}", $"{other.LocalMember.EndPoint}");
    try
    {
        var page = new Uri(await node.ReadLineAsync());
        await using Turns<Reader> turns = Turns.Of<Reader>(parsed);
        await turns.AddAsync("closed", new Reader(node, page: null), _ => Task.CompletedTask);
        await turns.AddAsync("open", new Reader(node, page), _ => Task.CompletedTask);
        await turns.TakeAsync("page", reader => reader.MeasureAsync(TimeSpan.FromSeconds(Turns.Seconds(parsed))));
        return turns.ExitCode;
    }
    finally
    {
        await Child.EndAsync([node], server: null);
    }
});
return await root.Parse(args).InvokeAsync();
