using System.CommandLine;
using System.Diagnostics;

namespace Gossip.ClusterBench.News;

/// <summary>
/// Measures how long it takes until all members know of a change while metadata changes all the time, and the processor time for that.
/// </summary>
internal static class SteadyCommand
{
    private const int WarmUpTurns = 2;

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes the cluster has.", DefaultValueFactory = _ => 40 };
        var rate = new Option<int>("--rate")
        {
            Description = "How many changes the cluster has in a second.",
            DefaultValueFactory = _ => 20,
        };
        var seconds = new Option<int>("--seconds")
        {
            Description = "How long a turn lasts. Two warm up, and three are measured.",
            DefaultValueFactory = _ => 10,
        };
        var command = new Command("steady", "Prints the seconds until all members know of each change, while changes go on.")
        {
            nodes, rate, seconds,
        };
        command.SetAction((result, _) => MeasureAsync(result.GetValue(nodes), result.GetValue(rate), result.GetValue(seconds)));
        return command;
    }

    private static async Task MeasureAsync(int count, int rate, int seconds)
    {
        List<Cluster> nodes = await NewsCommand.FormAsync(count, seed: 0);
        var changes = new Changes(nodes);
        var random = new Random(0);
        int version = 0;
        List<Task> updates = [];
        List<Turn> turns = [];
        while (turns.Count < WarmUpTurns + Figures.Turns)
        {
            turns.Add(await TakeTurnAsync());
        }

        foreach (Turn turn in turns.Skip(WarmUpTurns))
        {
            foreach (TimeSpan known in await turn.Known)
            {
                Console.WriteLine(FormattableString.Invariant(
                    $$"""{"n":{{count}},"rate":{{rate}},"known_s":{{known.TotalSeconds:F6}},"cpu_ms":{{turn.Millicores / count:F3}}}"""));
            }
        }

        await Task.WhenAll(updates);
        await Task.WhenAll(nodes.Select(node => node.ShutdownAsync()));
        await changes.Watching;

        async Task<Turn> TakeTurnAsync()
        {
            List<Task<TimeSpan>> known = [];
            ProcessUsage before = ProcessUsage.OfThis();
            var clock = Stopwatch.StartNew();
            while (known.Count < rate * seconds)
            {
                Cluster subject = nodes[random.Next(count)];
                version++;
                known.Add(changes.TimeAsync(subject, Changes.HasVersion(version)));
                updates.Add(subject.UpdateMetadataAsync(BitConverter.GetBytes(version)));
                if (TimeSpan.FromSeconds((double)known.Count / rate) - clock.Elapsed is { Ticks: > 0 } wait)
                {
                    await Task.Delay(wait);
                }
            }

            return new Turn(Task.WhenAll(known), (ProcessUsage.OfThis() - before).Cpu.TotalMilliseconds / clock.Elapsed.TotalSeconds);
        }
    }

    private sealed record Turn(Task<TimeSpan[]> Known, double Millicores);
}
