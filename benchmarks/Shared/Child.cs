using System.Diagnostics;

namespace Gossip.Benchmarks;

/// <summary>The processes of a comparison. They talk over standard input and output, and end when their input does.</summary>
internal static class Child
{
    public static Process Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };

        // Many virtual machines hide the processor's cache from .NET, which then collects garbage after every 256 KiB. This is what it does with a cache.
        start.Environment["DOTNET_GCgen0size"] = "0x1000000";
        return Process.Start(start)!;
    }

    public static async Task<string> ReadLineAsync(this Process process, CancellationToken cancellationToken = default) =>
        await process.StandardOutput.ReadLineAsync(cancellationToken)
        ?? throw new InvalidOperationException($"'{string.Join(' ', process.StartInfo.ArgumentList)}' has ended.");

    /// <summary>The processor time of some processes and their server, in microseconds.</summary>
    public static double ProcessorTime(IEnumerable<Process> processes, Server? server) =>
        processes.Append(server?.Process).Sum(process => process?.TotalProcessorTime.TotalMicroseconds ?? 0);

    public static async Task EndAsync(IEnumerable<Process> processes, Server? server)
    {
        foreach (Process process in processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        await (server?.DisposeAsync() ?? default);
    }
}
