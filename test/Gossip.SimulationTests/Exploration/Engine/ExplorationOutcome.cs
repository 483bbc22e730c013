using Gossip.Simulation.Exploration.Invariants;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>The outcome of a plan.</summary>
/// <param name="Plan">The plan.</param>
/// <param name="Breach">The first broken invariant, if any.</param>
/// <param name="Convergence">The time from the last fault until all views stayed equal.</param>
/// <param name="Rejoins">How often separated groups were joined again.</param>
/// <param name="Elapsed">The virtual time that the cluster ran.</param>
/// <param name="Tasks">The number of tasks that ran. It is always the same for a plan.</param>
internal sealed record ExplorationOutcome(
    ExplorationPlan Plan, InvariantBreach? Breach, TimeSpan Convergence, int Rejoins, TimeSpan Elapsed, long Tasks);
