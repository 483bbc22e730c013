using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Gossip.Benchmarks;

namespace Gossip.StartBench;

/// <summary>What an instance uses while it gets no requests.</summary>
/// <param name="Millicores">Its processor time without that of the compiler, in milliseconds a second.</param>
/// <param name="Megabytes">Its resident memory.</param>
internal sealed record Rest(double Millicores, double Megabytes)
{
    public static Command CreateCommand()
    {
        Option<int> settle = Turns.Count("--settle", "The seconds until instances count as at rest. .NET compiles for four minutes.", 240);
        Option<int> count = Turns.Count("--instances", "The number of instances.", 3);
        var command = new Command("rest", "Measures instances that get no requests. Needs Linux.")
        {
            count, settle, Turns.Rounds, Turns.Milliseconds,
        };
        command.SetAction(async parsed =>
        {
            var settling = TimeSpan.FromSeconds(parsed.GetValue(settle));
            var turn = TimeSpan.FromSeconds(Turns.Seconds(parsed));
            int rounds = parsed.GetValue(Turns.Rounds);
            int instances = parsed.GetValue(count);

            // Both kinds run at the same time, because they leave the machine nearly idle.
            List<Rest>[] both = await Task.WhenAll(
                MeasureAsync(hasLine: false, instances, settling, rounds, turn),
                MeasureAsync(hasLine: true, instances, settling, rounds, turn));
            foreach ((Rest without, Rest with) in both[0].Zip(both[1]))
            {
                var figures = new { instances, settle_s = settling.TotalSeconds, turn_s = turn.TotalSeconds, without, with };
                Console.WriteLine(JsonSerializer.Serialize(figures, JsonSerializerOptions.Web));
            }
        });
        return command;
    }

    /// <summary>Measures instances that share a registry, and returns their mean for each turn.</summary>
    private static async Task<List<Rest>> MeasureAsync(bool hasLine, int instances, TimeSpan settling, int rounds, TimeSpan turn)
    {
        DirectoryInfo home = Directory.CreateTempSubdirectory("gossip-rest-");
        ProcessStartInfo command = Start.Command(Environments.Production, hasLine, home.FullName);
        command.Environment["Logging__LogLevel__Default"] = "None";

        // Keeps the compiler's thread alive, so that its time can be subtracted.
        command.Environment["DOTNET_TC_BackgroundWorkerTimeoutMs"] = "0x7FFFFFFF";
        Process[] processes = [.. Enumerable.Range(0, instances).Select(_ => Process.Start(command)!)];
        try
        {
            await Task.Delay(settling);
            List<Rest> turns = [];
            while (turns.Count < rounds)
            {
                double before = processes.Average(UsedMilliseconds);
                await Task.Delay(turn);
                double used = processes.Average(UsedMilliseconds) - before;
                turns.Add(new Rest(used / turn.TotalSeconds, processes.Average(process => process.WorkingSet64) / 1e6));
            }

            return turns;
        }
        finally
        {
            foreach (Process process in processes)
            {
                process.Kill();
                await process.WaitForExitAsync();
                process.Dispose();
            }

            home.Delete(recursive: true);
        }
    }

    private static double UsedMilliseconds(Process process)
    {
        process.Refresh();
        return process.HasExited
            ? throw new InvalidOperationException($"The application has ended with the exit code {process.ExitCode}.")
            : process.TotalProcessorTime.TotalMilliseconds
                - Directory.GetDirectories($"/proc/{process.Id}/task").Sum(CompilerMilliseconds);
    }

    /// <summary>Code that seldom runs is still optimized after many minutes.</summary>
    private static double CompilerMilliseconds(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm").StartsWith(".NET Tiered", StringComparison.Ordinal)
                ? double.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0], CultureInfo.InvariantCulture) / 1e6
                : 0;
        }
        catch (IOException) when (!Directory.Exists(thread))
        {
            return 0; // another thread, which has just ended
        }
    }
}
