using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.ClusterBench.Pauses;

/// <summary>Pauses the process of a whole cluster, and compares what the cluster does afterwards with what it does at rest.</summary>
internal static class PauseCommand
{
    /// <summary>Twice the ping and the ack that a node sends in a second.</summary>
    private const int MostDatagramsAtRest = 4;

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes the cluster has.", DefaultValueFactory = _ => 100 };
        var settle = new Option<int>("--settle") { Description = "The seconds until it counts as at rest.", DefaultValueFactory = _ => 30 };
        var seconds = new Option<int>("--seconds") { Description = "The length of a pause, and of a turn.", DefaultValueFactory = _ => 20 };
        var program = new Option<string>("--program") { Description = "Another program with the command 'host'." };
        var command = new Command("pause", "Measures the recovery after a pause of all nodes. Needs a network namespace of its own.")
        {
            nodes, settle, seconds, program,
        };
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetValue(program) ?? Environment.ProcessPath!,
            parsed.GetValue(nodes),
            TimeSpan.FromSeconds(parsed.GetValue(settle)),
            parsed.GetValue(seconds)));
        return command;
    }

    private static async Task RunAsync(string program, int nodes, TimeSpan settling, int seconds)
    {
        var start = new ProcessStartInfo(program, ["host", "--nodes", $"{nodes}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using Process host = Process.Start(start)!;
        try
        {
            await HostSample.TakeAsync(host); // answered when the cluster has formed
            await Task.Delay(settling);
            Print("rest", nodes, await FollowAsync(host, await HostSample.TakeAsync(host), seconds));
            for (int turn = 0; turn < Figures.Turns; turn++)
            {
                HostSample before = await HostSample.TakeAsync(host);
                await SignalAsync(host, "STOP");
                await Task.Delay(TimeSpan.FromSeconds(seconds));
                await SignalAsync(host, "CONT");
                Print("pause", nodes, await FollowAsync(host, before, seconds));
            }
        }
        finally
        {
            host.Kill();
            await host.WaitForExitAsync();
        }
    }

    private static async Task<List<HostSample>> FollowAsync(Process host, HostSample first, int seconds)
    {
        List<HostSample> samples = [first];
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (samples.Count <= seconds)
        {
            await timer.WaitForNextTickAsync();
            samples.Add(await HostSample.TakeAsync(host));
        }

        return samples;
    }

    private static async Task SignalAsync(Process host, string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {host.Id}"]);
        await kill.WaitForExitAsync();
        if (kill.ExitCode != 0)
        {
            throw new InvalidOperationException($"The signal {signal} was not sent.");
        }
    }

    private static void Print(string after, int nodes, List<HostSample> samples)
    {
        int seconds = samples.Count - 1;
        int lastBusy = Enumerable.Range(1, seconds).LastOrDefault(IsBusy);
        HostSample first = samples[0];
        HostSample last = samples[^1];
        var figures = new JsonObject
        {
            ["n"] = nodes,
            ["after"] = after,
            ["seconds"] = seconds,
            ["at_rest_s"] = lastBusy == seconds ? -1 : lastBusy,
            ["failures"] = last.Failures - first.Failures,
            ["cpu_ms"] = (last.Cpu - first.Cpu).TotalMilliseconds,
            ["datagrams"] = last.Datagrams - first.Datagrams,
            ["connections"] = last.Connections - first.Connections,
        };
        Console.WriteLine(figures.ToJsonString());

        bool IsBusy(int second)
        {
            long datagrams = samples[second].Datagrams - samples[second - 1].Datagrams;
            return samples[second].FewestSeen < nodes || datagrams > MostDatagramsAtRest * nodes;
        }
    }
}
