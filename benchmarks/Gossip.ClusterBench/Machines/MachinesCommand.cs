using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.ClusterBench.Machines;

/// <summary>Measures nodes that each have their own machine: their memory, and how soon all suspect and give up a silent one.</summary>
internal static class MachinesCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Lets the gossip about a new member end before the next turn.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes the cluster has.", DefaultValueFactory = _ => 10 };
        var settle = new Option<int>("--settle") { Description = "The seconds until memory is read.", DefaultValueFactory = _ => 300 };
        var rounds = new Option<int>("--rounds") { Description = "How often a machine goes silent.", DefaultValueFactory = _ => 9 };
        var program = new Option<string>("--program") { Description = "Another program with the command 'member'." };
        var empty = new Option<bool>("--empty") { Description = "Also measures that program's command 'empty', which has no node." };
        var command = new Command("machines", "Measures the memory of a node, and silent machines. Needs a network namespace of its own.")
        {
            nodes, settle, rounds, program, empty,
        };
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetValue(program) ?? Environment.ProcessPath!,
            parsed.GetValue(nodes),
            TimeSpan.FromSeconds(parsed.GetValue(settle)),
            parsed.GetValue(rounds),
            parsed.GetValue(empty)));
        return command;
    }

    private static async Task RunAsync(string program, int nodes, TimeSpan settling, int rounds, bool hasEmpty)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 2);
        await Machine.CreateBridgeAsync();
        Queue<Machine> machines = [];
        int started = 0;
        try
        {
            await FillAsync();
            if (hasEmpty)
            {
                Print("empty_rss_mb", await MeasureEmptyAsync(program, settling));
            }
            else
            {
                await Task.Delay(settling);
            }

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
                var silence = Stopwatch.StartNew();
                if (await machines.Peek().TellsStatesAsync())
                {
                    await WaitForAllAsync(machines, machine => machine.SuspectsAsync(silent), "suspect the silent machine");
                    Print("suspect_all_s", silence.Elapsed.TotalSeconds);
                }

                await WaitForAgreementAsync(machines);
                Print("detect_all_s", silence.Elapsed.TotalSeconds);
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

    /// <summary>Returns the resident megabytes of a program without a node, at this age.</summary>
    private static async Task<double> MeasureEmptyAsync(string program, TimeSpan age)
    {
        using Process empty = Process.Start(new ProcessStartInfo(program, "empty") { RedirectStandardInput = true })!;
        await Task.Delay(age);
        if (empty.HasExited)
        {
            throw new InvalidOperationException($"'{program} empty' has ended early. Give --program the path of Gossip.NodeBench.");
        }

        double megabytes = empty.WorkingSet64 / 1e6;
        empty.StandardInput.Close();
        await empty.WaitForExitAsync();
        return megabytes;
    }

    /// <summary>Waits until every node counts as many members as there are machines.</summary>
    private static Task WaitForAgreementAsync(Queue<Machine> machines) => WaitForAllAsync(
        machines, async machine => await machine.CountMembersAsync() == machines.Count, $"count {machines.Count} members");

    private static async Task WaitForAllAsync(Queue<Machine> machines, Func<Machine, Task<bool>> condition, string description)
    {
        var waited = Stopwatch.StartNew();
        foreach (Machine machine in machines)
        {
            while (!await condition(machine))
            {
                if (waited.Elapsed > Patience)
                {
                    throw new TimeoutException($"Not all nodes {description} after {Patience.TotalSeconds} s.");
                }

                await Task.Delay(PollInterval);
            }
        }
    }
}
