using System.Diagnostics;

namespace Gossip.ClusterBench.Clusters;

/// <summary>One cluster's life: all nodes start, join, converge, rest, and some die.</summary>
internal sealed class ClusterRun(Func<INodeGroup> createGroup, ClusterRunOptions options)
{
    /// <summary>Lets the cluster recover from those of the turn before.</summary>
    private static readonly TimeSpan PauseBeforeCrashes = TimeSpan.FromSeconds(3);

    public async Task<int> RunAsync(TextWriter output, CancellationToken cancellationToken)
    {
        if (OpenFileLimit.FaultFor(options.Nodes) is { } fault)
        {
            await Console.Error.WriteLineAsync(fault);
            return 1;
        }

        using CounterListener? counters = options.Counters ? new CounterListener() : null;
        // The nodes end with the process. Shutting down a thousand of them would take longer than the measurement.
        INodeGroup group = createGroup();
        var figures = new ClusterFigures { N = options.Nodes, Late = options.Arrivals.Late, LastS = options.Arrivals.Last.TotalSeconds };

        await StartAsync(group, figures, cancellationToken);
        bool converged = await ConvergeAsync(group, figures, cancellationToken);
        figures.CountersUntilConverged = counters?.Take();
        ClusterFigures[] turns = converged ? await TakeTurnsAsync(group, figures, counters, cancellationToken) : [figures];
        foreach (ClusterFigures turn in turns)
        {
            turn.PeakMb = Figures.Round(ProcessUsage.PeakMegabytes(), 1);
            await output.WriteLineAsync(Figures.ToJson(ClusterJson.Default, turn));
        }

        return 0;
    }

    private async Task StartAsync(INodeGroup group, ClusterFigures figures, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        await group.StartAsync(options.Nodes, options.BasePort, cancellationToken);
        figures.CreateS = SecondsSince(started);
    }

    private async Task<bool> ConvergeAsync(INodeGroup group, ClusterFigures figures, CancellationToken cancellationToken)
    {
        ProcessUsage before = ProcessUsage.OfThis();
        long started = Stopwatch.GetTimestamp();
        bool joined = await InTimeAsync(patience => group.JoinAsync(options.Parallel, options.Arrivals, patience), options.Patience, cancellationToken);
        figures.JoinS = joined ? Figures.Round(SecondsSince(started) - figures.LastS) : -1;
        figures.JoinRetries = group.JoinRetries;
        figures.JoinFailures = options.Counters ? group.JoinFailures : null;

        TimeSpan rest = options.Patience - Stopwatch.GetElapsedTime(started);
        started = Stopwatch.GetTimestamp();
        bool converged = joined && rest > TimeSpan.Zero && await InTimeAsync(patience => group.WaitUntilAllSeeAsync(options.Nodes, patience), rest, cancellationToken);
        figures.ConvergeAfterJoinS = converged ? SecondsSince(started) : -1;

        ProcessUsage used = ProcessUsage.OfThis() - before;
        figures.CpuUntilConvergedS = Figures.Round(used.Cpu.TotalSeconds);
        figures.PausedUntilConvergedS = Figures.Round(GC.GetTotalPauseDuration().TotalSeconds);
        figures.AllocatedMbUntilConverged = Figures.Round(used.AllocatedBytes / 1e6, 1);
        figures.RssMb = Figures.Round(ProcessUsage.ResidentMegabytes(), 1);
        return converged;
    }

    private async Task<ClusterFigures[]> TakeTurnsAsync(
        INodeGroup group, ClusterFigures joined, CounterListener? counters, CancellationToken cancellationToken)
    {
        // Nodes pass news on for a while after all have it, and the runtime still compiles the code that runs most.
        await Task.Delay(options.Settle, cancellationToken);
        ClusterFigures[] turns = [.. Enumerable.Range(0, options.Turns).Select(_ => joined with { })];
        foreach (ClusterFigures turn in turns)
        {
            await RestAsync(turn, counters, cancellationToken);
        }

        int survivors = options.Nodes;
        foreach (ClusterFigures turn in turns)
        {
            survivors -= options.Kill;
            await DetectAsync(group, survivors, turn, cancellationToken);
        }

        return turns;
    }

    private async Task RestAsync(ClusterFigures figures, CounterListener? counters, CancellationToken cancellationToken)
    {
        counters?.Take();
        ProcessUsage before = ProcessUsage.OfThis();
        long started = Stopwatch.GetTimestamp();
        await Task.Delay(options.Steady, cancellationToken);
        double nodeSeconds = Stopwatch.GetElapsedTime(started).TotalSeconds * options.Nodes;
        if (options.Steady > TimeSpan.Zero)
        {
            ProcessUsage used = ProcessUsage.OfThis() - before;
            figures.SteadyCpuMsPerNodeS = Figures.Round(used.Cpu.TotalMilliseconds / nodeSeconds);
            figures.SteadyAllocatedKbPerNodeS = Figures.Round(used.AllocatedBytes / 1e3 / nodeSeconds);
            figures.CountersSteady = counters?.Take();
        }

        figures.RssMb = Figures.Round(ProcessUsage.ResidentMegabytes(), 1);
    }

    private async Task DetectAsync(INodeGroup group, int survivors, ClusterFigures figures, CancellationToken cancellationToken)
    {
        if (options.Kill == 0)
        {
            return;
        }

        await Task.Delay(PauseBeforeCrashes, cancellationToken);
        long started = Stopwatch.GetTimestamp();
        await group.ShutDownLastAsync(options.Kill);
        bool detected = await InTimeAsync(
            patience => group.WaitUntilAllSeeAsync(survivors, patience), options.Patience, cancellationToken);
        figures.DetectAllS = detected ? SecondsSince(started) : -1;
    }

    private static async Task<bool> InTimeAsync(Func<CancellationToken, Task> operation, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(limit);
        try
        {
            await operation(patience.Token).WaitAsync(patience.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    private static double SecondsSince(long started) => Figures.Round(Stopwatch.GetElapsedTime(started).TotalSeconds);
}
