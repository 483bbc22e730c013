using System.CommandLine;
using System.Diagnostics;

namespace Gossip.ClusterBench.News;

/// <summary>
/// Measures how long it takes until all members know of a change while metadata changes all the time, and the processor time for that.
/// </summary>
internal static class SteadyCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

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
            Description = "How long to warm up, and then to measure.",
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
        var random = new Random(0);
        int version = 0;
        await ChangeAsync();
        ProcessUsage before = ProcessUsage.OfThis();
        var clock = Stopwatch.StartNew();
        List<Change> changes = await ChangeAsync();
        double cpu = (ProcessUsage.OfThis() - before).Cpu.TotalMilliseconds / clock.Elapsed.TotalSeconds / count;
        while (!changes.TrueForAll(change => change.Look(nodes)))
        {
            await Task.Delay(4);
        }

        foreach (Change change in changes)
        {
            Console.WriteLine(FormattableString.Invariant(
                $$"""{"n":{{count}},"rate":{{rate}},"known_s":{{change.Known?.TotalSeconds:F4}},"cpu_ms":{{cpu:F3}}}"""));
        }

        await Task.WhenAll(changes.Select(change => change.Sent));
        await Task.WhenAll(nodes.Select(node => node.ShutdownAsync()));

        async Task<List<Change>> ChangeAsync()
        {
            List<Change> made = [], open = [];
            for (var elapsed = Stopwatch.StartNew(); made.Count < rate * seconds; await Task.Delay(4))
            {
                while (made.Count < Math.Min(elapsed.Elapsed.TotalSeconds, seconds) * rate)
                {
                    made.Add(new Change(nodes[random.Next(count)], ++version));
                    open.Add(made[^1]);
                }

                open.RemoveAll(change => change.Look(nodes));
            }

            return made;
        }
    }

    private sealed class Change(Cluster subject, int version)
    {
        private readonly string _name = subject.LocalMember.Name;
        private readonly long _started = Stopwatch.GetTimestamp();
        private int _aware;

        public Task Sent { get; } = subject.UpdateMetadataAsync(BitConverter.GetBytes(version));

        public TimeSpan? Known { get; private set; }

        /// <summary>Returns whether all nodes have this change or a later one, or the time for that is over.</summary>
        public bool Look(List<Cluster> nodes)
        {
            while (_aware < nodes.Count && nodes[_aware].TryGetMember(_name, out Member? member)
                && !member.Metadata.IsEmpty && BitConverter.ToInt32(member.Metadata.Span) >= version)
            {
                _aware++;
            }

            TimeSpan elapsed = Stopwatch.GetElapsedTime(_started);
            Known ??= _aware == nodes.Count || elapsed > Patience ? elapsed : null;
            return Known is not null;
        }
    }
}
