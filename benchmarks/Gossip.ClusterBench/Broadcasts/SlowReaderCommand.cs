using System.CommandLine;
using System.Diagnostics;

namespace Gossip.ClusterBench.Broadcasts;

/// <summary>Lets one member await its broadcasts while another reads slowly.</summary>
internal sealed class SlowReaderCommand(Cluster[] nodes)
{
    private const int Bytes = 200;

    /// <summary>The rate that the sender tries to reach, in a second.</summary>
    private const int Rate = 1000;

    /// <summary>The rate of the slow reader, in a second, until the sender has finished.</summary>
    private const int Reads = 50;

    /// <summary>The sender awaits this many broadcasts together.</summary>
    private const int Concurrent = 10;

    private readonly int[] _received = new int[nodes.Length];
    private volatile bool _isSending = true;

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes the cluster has.", DefaultValueFactory = _ => 20 };
        var seconds = new Option<int>("--seconds") { Description = "How long the member sends.", DefaultValueFactory = _ => 10 };
        var command = new Command("slow-reader", "Prints the rate of a sender beside one slow reader.") { nodes, seconds };
        command.SetAction((result, _) => MeasureAsync(result.GetValue(nodes), result.GetValue(seconds)));
        return command;
    }

    private static async Task MeasureAsync(int count, int seconds)
    {
        Cluster[] nodes = await BroadcastsCommand.StartAsync(count);
        var bench = new SlowReaderCommand(nodes);
        Task reading = Task.WhenAll(Enumerable.Range(1, count - 1).Select(bench.ReadAsync));
        var clock = Stopwatch.StartNew();
        int sent = await bench.SendAsync(TimeSpan.FromSeconds(seconds));
        double reached = sent / clock.Elapsed.TotalSeconds;
        await Task.Delay(TimeSpan.FromSeconds(2));
        await Task.WhenAll(nodes.Select(node => node.ShutdownAsync()));
        await reading;

        int missing = (sent * (count - 1)) - bench._received.Sum();
        Console.WriteLine(FormattableString.Invariant(
            $$"""
            {"n":{{count}},"seconds":{{seconds}},"wanted":{{Rate}},"reads":{{Reads}},"reached":{{reached:F0}},"missing":{{missing}}}
            """));
    }

    private async Task<int> SendAsync(TimeSpan duration)
    {
        int sent = 0;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration; sent += Concurrent)
        {
            await WaitForAsync(clock, sent, Rate);
            await Task.WhenAll(Enumerable.Range(0, Concurrent).Select(_ => nodes[0].BroadcastAsync(new byte[Bytes])));
        }

        _isSending = false;
        return sent;
    }

    private async Task ReadAsync(int member)
    {
        var clock = Stopwatch.StartNew();
        await foreach (UserMessage _ in nodes[member].ReceiveAsync())
        {
            _received[member]++;
            if (member == 1 && _isSending)
            {
                await WaitForAsync(clock, _received[member], Reads);
            }
        }
    }

    private static async Task WaitForAsync(Stopwatch clock, int done, int rate)
    {
        if (TimeSpan.FromSeconds((double)done / rate) - clock.Elapsed is { Ticks: > 0 } wait)
        {
            await Task.Delay(wait);
        }
    }
}
