namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>Measures how much of a line one way to send can use for the application's bytes.</summary>
internal static class LineShare
{
    public const int Megabits = 200;

    /// <summary>After this many round trips, slow start is over.</summary>
    private const int RoundTrips = 15;

    private const int WarmUpRounds = 2;

    /// <summary>Returns the share, from 0 to 1, with so many open calls that they are not the limit.</summary>
    /// <param name="way">The way to send.</param>
    /// <param name="bytes">The length of each message.</param>
    /// <param name="roundTripMilliseconds">The round trip of the line.</param>
    /// <param name="rounds">The least number of rounds that are measured. More of them give a more exact result.</param>
    /// <exception cref="InvalidOperationException">A call has failed.</exception>
    public static double Measure(Way way, int bytes, int roundTripMilliseconds, int rounds = 3)
    {
        using var cluster = new LineCluster(Megabits, roundTripMilliseconds);
        Call call = MemberPair.Add(cluster).Open(way, "bulk");
        double bytesInRoundTrip = cluster.BytesPerSecond * Math.Max(cluster.RoundTrip, 0.01);
        int open = Math.Clamp((int)(4 * bytesInRoundTrip / bytes), 16, 8000);
        var callers = Callers.InLoops(cluster, call, bytes, open);

        RunRounds(cluster, callers, open, WarmUpRounds);
        (int calls, double seconds) = RunRounds(cluster, callers, open, rounds);

        if (callers.Failures is [var first, ..])
        {
            throw new InvalidOperationException($"{callers.Failures.Count} calls have failed. The first: {first}");
        }

        // A call that was partly sent at the start counts whole, which can add a few percent.
        return Math.Min(1, (double)calls * bytes / seconds / cluster.BytesPerSecond);
    }

    /// <summary>Calls can end in clumps, so this measures whole rounds, in each of which as many calls end as are open.</summary>
    private static (int Calls, double Seconds) RunRounds(LineCluster cluster, Callers callers, int open, int rounds)
    {
        int before = callers.Succeeded;
        double seconds = 0;
        for (int round = 1; round <= rounds || seconds < RoundTrips * cluster.RoundTrip; round++)
        {
            int goal = before + (round * open);
            seconds += cluster.WaitUntil(() => callers.Succeeded >= goal, "a round of calls has ended");
        }

        return (callers.Succeeded - before, seconds);
    }
}
