using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.ClusterBench.Machines;

/// <summary>Measures nodes that each have their own machine: their memory, and how soon all know that one has gone silent.</summary>
internal static class MachinesCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Lets the gossip about a new member end before the next turn.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes the cluster has.", DefaultValueFactory = _ => 10 };
        var settle = new Option<int>("--settle") { Description = "The seconds until it counts as at rest.", DefaultValueFactory = _ => 60 };
        var rounds = new Option<int>("--rounds") { Description = "How often a machine goes silent.", DefaultValueFactory = _ => 9 };
        var program = new Option<string>("--program") { Description = "Another program with the command 'member'." };
        var command = new Command("machines", "Measures the memory of a node, and silent machines. Needs a network namespace of its own.")
        {
            nodes, settle, rounds, program,
        };
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetValue(program) ?? Environment.ProcessPath!,
            parsed.GetValue(nodes),
            TimeSpan.FromSeconds(parsed.GetValue(settle)),
            parsed.GetValue(rounds)));
        return command;
    }

    private static async Task RunAsync(string program, int nodes, TimeSpan settling, int rounds)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 2);
        await Machine.CreateBridgeAsync();
        Queue<Machine> machines = [];
        int started = 0;
        try
        {
            await FillAsync();
            await Task.Delay(settling);
            foreach (Machine machine in machines)
            {
                Print("rss_mb", machine.ResidentMegabytes());
            }

            for (int round = 0; round < rounds; round++)
            {
                await FillAsync();

                // The silence begins at any moment of a probe interval.
                await Task.Delay(Calm + TimeSpan.FromSeconds(Random.Shared.NextDouble()));
                await using Machine silent = machines.Dequeue();
                await silent.SilenceAsync();
                Print("detect_all_s", (await WaitForAgreementAsync(machines)).TotalSeconds);
            }
        }
        finally
        {
            foreach (Machine machine in machines)
            {
                await machine.DisposeAsync();
            }
        }

        async Task FillAsync()
        {
            while (machines.Count < nodes)
            {
                var added = new Machine(program, ++started, machines.FirstOrDefault());
                machines.Enqueue(added);
                await added.ConnectAsync();
            }

            await WaitForAgreementAsync(machines);
        }

        void Print(string name, double value) =>
            Console.WriteLine(new JsonObject { ["n"] = nodes, [name] = Figures.Round(value) }.ToJsonString());
    }

    /// <summary>Returns how long it took until every node counted as many members as there are machines.</summary>
    private static async Task<TimeSpan> WaitForAgreementAsync(Queue<Machine> machines)
    {
        var waited = Stopwatch.StartNew();
        foreach (Machine machine in machines)
        {
            while (await machine.CountMembersAsync() != machines.Count)
            {
                if (waited.Elapsed > Patience)
                {
                    throw new TimeoutException($"The nodes do not agree on {machines.Count} members after {Patience.TotalSeconds} s.");
                }

                await Task.Delay(PollInterval);
            }
        }

        return waited.Elapsed;
    }
}
