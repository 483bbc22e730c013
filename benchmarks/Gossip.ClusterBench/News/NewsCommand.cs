using System.CommandLine;
using System.Net;

namespace Gossip.ClusterBench.News;

/// <summary>Measures how long it takes until all members know of a change. In turn, metadata changes, a member joins, and it leaves.</summary>
internal static class NewsCommand
{
    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes each cluster has.", DefaultValueFactory = _ => 6 };
        var clusters = new Option<int>("--clusters") { Description = "How many clusters run side by side.", DefaultValueFactory = _ => 1 };
        var rounds = new Option<int>("--rounds") { Description = "How often each cluster has the three changes.", DefaultValueFactory = _ => 5 };
        var command = new Command("news", "Prints the seconds until all members know of each change.") { nodes, clusters, rounds };
        command.SetAction(async (result, _) =>
        {
            List<double>[] times = await Task.WhenAll(
                Enumerable.Range(0, result.GetValue(clusters)).Select(seed => MeasureAsync(result.GetValue(nodes), result.GetValue(rounds), seed)));
            foreach (double seconds in times.SelectMany(some => some))
            {
                Console.WriteLine(FormattableString.Invariant($$"""{"n":{{result.GetValue(nodes)}},"known_s":{{seconds:F6}}}"""));
            }
        });
        return command;
    }

    /// <summary>Starts a cluster, and lets it come to rest.</summary>
    public static async Task<List<Cluster>> FormAsync(int count, int seed)
    {
        List<Cluster> nodes = [await StartAsync($"node-{seed}-0")];
        while (nodes.Count < count)
        {
            nodes.Add(await StartAsync($"node-{seed}-{nodes.Count}"));
            await JoinAsync(nodes[^1], nodes[0]);
        }

        // A second join gives each node all members, as in the peer's program.
        await Task.WhenAll(nodes.Skip(1).Select(node => JoinAsync(node, nodes[0])));
        await Task.Delay(TimeSpan.FromSeconds(5));
        return nodes;
    }

    private static async Task<List<double>> MeasureAsync(int count, int rounds, int seed)
    {
        List<Cluster> nodes = await FormAsync(count, seed);
        var changes = new Changes(nodes);
        var random = new Random(seed);
        List<double> times = [];
        for (int round = 0; round < rounds; round++)
        {
            Cluster one = nodes[random.Next(count)];
            await using Cluster guest = await StartAsync($"guest-{seed}-{round}");
            byte[] metadata = BitConverter.GetBytes(round);
            await TimeAsync(() => one.UpdateMetadataAsync(metadata), one, Changes.HasVersion(round));
            await TimeAsync(() => JoinAsync(guest, one), guest, seen => seen is MemberJoined);
            await TimeAsync(() => guest.LeaveAsync(), guest, seen => seen is MemberLeft or MemberFailed);
        }

        await Task.WhenAll(nodes.Select(node => node.ShutdownAsync()));
        await changes.Watching;
        return times;

        async Task TimeAsync(Func<Task> change, Cluster subject, Predicate<NodeEvent> shows)
        {
            await Task.Delay(random.Next(600, 1000));
            Task<TimeSpan> known = changes.TimeAsync(subject, shows);
            await change();
            times.Add((await known).TotalSeconds);
        }
    }

    private static Task<Cluster> StartAsync(string name) =>
        Cluster.StartAsync(GossipOptions.Lan() with { NodeName = name, BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] });

    private static Task<JoinResult> JoinAsync(Cluster node, Cluster seed) => node.JoinAsync([seed.LocalMember.EndPoint.ToString()]);
}
