using System.Diagnostics;
using System.Globalization;

namespace Gossip.ClusterBench.Pauses;

/// <summary>What a hosted cluster has done up to a moment.</summary>
/// <param name="FewestSeen">The fewest live members that a node sees.</param>
/// <param name="Failures">The failures that the nodes have reported.</param>
/// <param name="Cpu">The processor time of their process.</param>
/// <param name="Datagrams">The datagrams that were sent in this network namespace.</param>
/// <param name="Connections">The connections that were opened in it.</param>
internal sealed record HostSample(long FewestSeen, long Failures, TimeSpan Cpu, long Datagrams, long Connections)
{
    public static async Task<HostSample> TakeAsync(Process host)
    {
        await host.StandardInput.WriteLineAsync();
        string answer = await host.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("The cluster has ended.");
        long[] numbers = [.. answer.Split(' ').Select(Parse)];
        string[] counters = await File.ReadAllLinesAsync("/proc/net/snmp");
        host.Refresh();
        return new HostSample(
            numbers[0], numbers[1], host.TotalProcessorTime, Find(counters, "Udp:", "OutDatagrams"), Find(counters, "Tcp:", "ActiveOpens"));
    }

    /// <summary>Each protocol has a line of names, and then one of values.</summary>
    private static long Find(string[] counters, string protocol, string name)
    {
        string[][] rows = [.. counters.Select(line => line.Split(' ')).Where(words => words[0] == protocol)];
        return Parse(rows[1][Array.IndexOf(rows[0], name)]);
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);
}
