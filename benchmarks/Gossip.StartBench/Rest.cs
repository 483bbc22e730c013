using System.Diagnostics;

namespace Gossip.StartBench;

/// <summary>What an instance uses while it gets no requests.</summary>
/// <param name="Millicores">Its processor time, in milliseconds a second.</param>
/// <param name="Megabytes">Its resident memory.</param>
internal sealed record Rest(double Millicores, double Megabytes)
{
    private const int Instances = 3;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>Measures three instances that share a registry, and returns their mean.</summary>
    /// <param name="hasLine">Whether they call <c>AddGossip</c>.</param>
    /// <param name="settling">How long they run first. .NET optimises code for about a minute.</param>
    public static async Task<Rest> MeasureAsync(bool hasLine, TimeSpan settling)
    {
        DirectoryInfo home = Directory.CreateTempSubdirectory("gossip-rest-");
        ProcessStartInfo command = Start.Command(Environments.Production, hasLine, home.FullName);
        command.Environment["Logging__LogLevel__Default"] = "None";
        Process[] processes = [.. Enumerable.Range(0, Instances).Select(_ => Process.Start(command)!)];
        try
        {
            await Task.Delay(settling);
            double before = processes.Average(UsedMilliseconds);
            await Task.Delay(Period);
            double used = processes.Average(UsedMilliseconds) - before;
            return new Rest(used / Period.TotalSeconds, processes.Average(process => process.WorkingSet64) / 1e6);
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
            : process.TotalProcessorTime.TotalMilliseconds;
    }
}
