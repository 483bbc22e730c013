using System.CommandLine;
using Gossip.ClusterBench.News;

namespace Gossip.ClusterBench.Pauses;

/// <summary>The cluster that <see cref="PauseCommand"/> pauses. It runs until its standard input ends.</summary>
internal static class HostCommand
{
    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes the cluster has.", DefaultValueFactory = _ => 100 };
        var command = new Command("host", "Answers each line with the fewest members that a node sees, and the failures reported so far.")
        {
            nodes,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(nodes)));
        return command;
    }

    private static async Task RunAsync(int count)
    {
        List<Cluster> nodes = await NewsCommand.FormAsync(count, seed: 0);
        int failures = 0;
        Task[] watches = [.. nodes.Select(CountFailuresAsync)];

        // Reading blocks, and must not take a thread of the nodes' pool.
        await Task.Factory.StartNew(Answer, TaskCreationOptions.LongRunning);
        await Task.WhenAll(nodes.Select(node => node.ShutdownAsync()));
        await Task.WhenAll(watches);

        void Answer()
        {
            while (Console.ReadLine() is not null)
            {
                Console.WriteLine($"{nodes.Min(node => node.AliveCount)} {Volatile.Read(ref failures)}");
            }
        }

        async Task CountFailuresAsync(Cluster node)
        {
            await foreach (NodeEvent change in node.WatchAsync())
            {
                if (change is MemberFailed)
                {
                    Interlocked.Increment(ref failures);
                }
            }
        }
    }
}
