namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>
/// Shrinks a failing plan by delta debugging (Zeller): removes the kinds of load, then chunks of faults, then single faults, then shortens
/// faults, then removes
/// nodes, as long as the same invariant breaks. Each attempt is a separate run.
/// </summary>
internal sealed class Shrinker(Func<ExplorationPlan, ExplorationOutcome> execute, int mostRuns = 300)
{
    /// <summary>The number of runs so far.</summary>
    public int Runs { get; private set; }

    /// <summary>Shrinks the plan of an outcome that has a breach.</summary>
    /// <returns>The outcome of the smallest plan found.</returns>
    public ExplorationOutcome Shrink(ExplorationOutcome failing)
    {
        ExplorationOutcome best = StopAtTheBreach(failing);
        best = Better(best, best.Plan with { Restarts = false }) ?? best;
        if (best.Plan.HeavyTraffic)
        {
            best = Better(best, best.Plan with { HeavyTraffic = false }) ?? best;
        }

        best = LeaveOutLoad(best);
        int size;
        do
        {
            size = SizeOf(best.Plan);
            best = LeaveOutFaults(best);
            best = NarrowFaults(best);
            best = ShortenFaults(best);
            best = TakeNodesAway(best);
        }
        while (SizeOf(best.Plan) < size && Runs < mostRuns);
        return best;
    }

    private static int SizeOf(ExplorationPlan plan) => plan.Nodes + plan.Faults.Sum(fault => 10 + fault.Nodes.Count + fault.Others.Count);

    private ExplorationOutcome StopAtTheBreach(ExplorationOutcome failing)
    {
        double end = Math.Ceiling(failing.Breach!.At.TotalSeconds);
        return end >= failing.Plan.Seconds ? failing : Better(failing, failing.Plan with
        {
            Seconds = end,
            Faults = [.. failing.Plan.Faults.Where(fault => fault.At <= end)],
        }) ?? failing;
    }

    private ExplorationOutcome LeaveOutLoad(ExplorationOutcome best)
    {
        Func<PlannedLoad, PlannedLoad>[] removals =
        [
            load => load with { Changes = 0 },
            load => load with { Workers = 0 },
            load => load with { Broadcasts = 0 },
            load => load with { Filter = false },
            load => load with { Datagram = 0 },
            load => load with { Readers = false },
            load => load with { Inbox = 0 },
        ];
        foreach (Func<PlannedLoad, PlannedLoad> remove in removals)
        {
            PlannedLoad less = remove(best.Plan.Load);
            best = less == best.Plan.Load ? best : Better(best, best.Plan with { Load = less }) ?? best;
        }

        return best;
    }

    private ExplorationOutcome LeaveOutFaults(ExplorationOutcome best)
    {
        for (int chunk = Math.Max(1, best.Plan.Faults.Count / 2); chunk >= 1; chunk /= 2)
        {
            for (int start = 0; start < best.Plan.Faults.Count;)
            {
                ExplorationPlan plan = best.Plan with { Faults = [.. best.Plan.Faults.Take(start), .. best.Plan.Faults.Skip(start + chunk)] };
                if (Better(best, plan) is { } better)
                {
                    best = better;
                }
                else
                {
                    start += chunk;
                }
            }
        }

        return best;
    }

    /// <summary>Removes nodes from each fault.</summary>
    private ExplorationOutcome NarrowFaults(ExplorationOutcome best)
    {
        for (int i = 0; i < best.Plan.Faults.Count; i++)
        {
            for (int node = best.Plan.Faults[i].Nodes.Count - 1; node >= 0 && best.Plan.Faults[i].Nodes.Count > 1; node--)
            {
                best = Better(best, Replace(best.Plan, i, fault => fault with { Nodes = Without(fault.Nodes, node) })) ?? best;
            }

            for (int node = best.Plan.Faults[i].Others.Count - 1; node >= 0 && best.Plan.Faults[i].Others.Count > 1; node--)
            {
                best = Better(best, Replace(best.Plan, i, fault => fault with { Others = Without(fault.Others, node) })) ?? best;
            }
        }

        return best;
    }

    private ExplorationOutcome ShortenFaults(ExplorationOutcome best)
    {
        for (int i = 0; i < best.Plan.Faults.Count; i++)
        {
            while (best.Plan.Faults[i].For > 1
                && Better(best, Replace(best.Plan, i, fault => fault with { For = Math.Round(fault.For / 2, 2) })) is { } shorter)
            {
                best = shorter;
            }
        }

        return best;
    }

    private ExplorationOutcome TakeNodesAway(ExplorationOutcome best)
    {
        for (int node = best.Plan.Nodes - 1; node >= 0 && best.Plan.Nodes > 1; node--)
        {
            best = Better(best, WithoutNode(best.Plan, node)) ?? best;
        }

        return best;
    }

    /// <summary>Runs a smaller plan and returns its outcome if the same invariant breaks.</summary>
    private ExplorationOutcome? Better(ExplorationOutcome best, ExplorationPlan plan)
    {
        if (Runs >= mostRuns)
        {
            return null;
        }

        Runs++;
        ExplorationOutcome outcome = execute(plan);
        return outcome.Breach?.Invariant == best.Breach!.Invariant ? outcome : null;
    }

    private static ExplorationPlan Replace(ExplorationPlan plan, int index, Func<Fault, Fault> change) =>
        plan with { Faults = [.. plan.Faults.Select((fault, i) => i == index ? change(fault) : fault)] };

    /// <summary>Returns the plan without a node. The numbers of higher nodes decrease by one.</summary>
    private static ExplorationPlan WithoutNode(ExplorationPlan plan, int node) => plan with
    {
        Nodes = plan.Nodes - 1,
        Starters = node < plan.Starters ? plan.Starters - 1 : plan.Starters,
        Faults =
        [
            .. plan.Faults
                .Select(fault => fault with { Nodes = Renumber(fault.Nodes, node), Others = Renumber(fault.Others, node) })
                .Where(fault => !fault.Kind.HasNodes() || (fault.Nodes.Count > 0 && (fault.Kind != FaultKind.Mute || fault.Others.Count > 0))),
        ],
    };

    private static int[] Renumber(IReadOnlyList<int> nodes, int without) =>
        [.. nodes.Where(node => node != without).Select(node => node > without ? node - 1 : node)];

    private static int[] Without(IReadOnlyList<int> nodes, int place) => [.. nodes.Where((_, i) => i != place)];
}
