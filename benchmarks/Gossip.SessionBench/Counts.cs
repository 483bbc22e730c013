using System.Diagnostics;
using System.Globalization;
using Gossip.Benchmarks;

namespace Gossip.SessionBench;

/// <summary>Counts the system calls and thread switches of some processes with Linux's perf, which needs root for that.</summary>
internal static class Counts
{
    private const string OneCall = "syscalls:sys_enter_";

    /// <summary>perf lists the threads first, and gives up if one has ended before it attaches. Idle threads of the pool do end.</summary>
    private const int Attempts = 3;

    /// <summary>The name of each count, and the events that it adds up.</summary>
    private static readonly Dictionary<string, string[]> Events = new()
    {
        ["system_calls"] = ["raw_syscalls:sys_enter"],
        ["sends"] = [OneCall + "sendto", OneCall + "sendmsg"],
        ["receives"] = [OneCall + "recvfrom", OneCall + "recvmsg"],
        ["polls"] = [OneCall + "poll", OneCall + "epoll_wait"],
        ["futexes"] = [OneCall + "futex"],
        ["yields"] = [OneCall + "sched_yield"],
        ["thread_switches"] = ["context-switches"],
    };

    /// <summary>Returns how often each event has happened during some work.</summary>
    public static async Task<Dictionary<string, double>> DuringAsync(IEnumerable<Process> processes, Func<Task> work)
    {
        using Process perf = await AttachAsync(processes);
        try
        {
            await work();
        }
        finally
        {
            perf.StandardInput.Close();
        }

        // Each line has the count, its unit and the event.
        string output = await perf.StandardOutput.ReadToEndAsync();
        Dictionary<string, double> counted = output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(','))
            .ToDictionary(fields => fields[2], fields => double.Parse(fields[0], CultureInfo.InvariantCulture));
        return Events.ToDictionary(count => count.Key, count => count.Value.Sum(name => counted[name]));
    }

    private static async Task<Process> AttachAsync(IEnumerable<Process> processes)
    {
        string events = string.Join(',', Events.Values.SelectMany(names => names));
        string ids = string.Join(',', processes.Select(process => process.Id));
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            // The shell prints a line when perf has begun to count, and perf stops when the shell's input ends.
            Process perf = Child.Start("perf", "stat", "-x,", "--log-fd", "1", "-e", events, "-p", ids, "--", "sh", "-c", "echo; cat");
            if (await perf.StandardOutput.ReadLineAsync() is not null)
            {
                return perf;
            }

            perf.Dispose();
        }

        throw new InvalidOperationException($"perf could not attach to the processes {ids}. It needs root; see its messages above.");
    }
}
