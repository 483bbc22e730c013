namespace Gossip.Cli.Demo;

/// <summary>A step of the demonstration: an action, and the events that nodes must see in time.</summary>
/// <param name="Name">The name of the step, in one word.</param>
/// <param name="Announcement">The action, as a sentence.</param>
/// <param name="Limit">The time in which all nodes must have seen it.</param>
/// <param name="ActAsync">Performs the action.</param>
/// <param name="Expectation">The events that nodes must see.</param>
/// <param name="Conclusion">The result after all have seen it, as a sentence.</param>
internal sealed record DemoStep(
    string Name,
    string Announcement,
    TimeSpan Limit,
    Func<CancellationToken, Task> ActAsync,
    DemoExpectation Expectation,
    string Conclusion)
{
    /// <summary>How long the cluster is left alone before the step begins.</summary>
    public TimeSpan Rest { get; init; }
}

/// <summary>The outcome of a step.</summary>
/// <param name="Step">The step.</param>
/// <param name="First">The time until the first node had seen it, or null if the step failed.</param>
/// <param name="Last">The time until the last node had seen it, or null if the step failed.</param>
/// <param name="Failure">The reason if the step failed, otherwise null.</param>
internal sealed record DemoOutcome(DemoStep Step, TimeSpan? First, TimeSpan? Last, string? Failure);
