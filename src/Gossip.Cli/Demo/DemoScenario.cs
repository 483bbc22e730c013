namespace Gossip.Cli.Demo;

/// <summary>Runs the steps of the script, each within its time limit, until one fails.</summary>
internal sealed class DemoScenario
{
    private readonly DemoScript _script;
    private readonly DemoTimeline _timeline;
    private readonly TimeProvider _time;

    private DemoScenario(DemoScript script, DemoTimeline timeline, TimeProvider time)
    {
        _script = script;
        _timeline = timeline;
        _time = time;
    }

    /// <summary>Runs all steps, then shuts the nodes down.</summary>
    /// <param name="timeline">The output.</param>
    /// <param name="time">The time provider.</param>
    /// <param name="cancellationToken">Cancels the demonstration.</param>
    /// <returns>Null if every step succeeded in time, otherwise a message that names the step that failed.</returns>
    public static async Task<string?> RunAsync(DemoTimeline timeline, TimeProvider time, CancellationToken cancellationToken)
    {
        var script = new DemoScript(() => timeline.Now);
        await using (script)
        {
            return await new DemoScenario(script, timeline, time).PlayAsync(cancellationToken);
        }
    }

    private async Task<string?> PlayAsync(CancellationToken cancellationToken)
    {
        _timeline.Begin();
        var outcomes = new List<DemoOutcome>();
        foreach (DemoStep step in _script.Steps)
        {
            await Task.Delay(step.Rest, _time, cancellationToken);
            outcomes.Add(await PlayAsync(step, cancellationToken));
            if (outcomes[^1].Failure is not null)
            {
                break;
            }
        }

        _timeline.Summarize(_script.Steps, outcomes);
        return outcomes[^1].Failure is { } failure ? $"the step '{outcomes[^1].Step.Name}' failed: {failure}" : null;
    }

    private async Task<DemoOutcome> PlayAsync(DemoStep step, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(step.Limit, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        TimeSpan begin = _timeline.Announce(step);
        try
        {
            await step.ActAsync(either.Token);
            await ObserveAsync(step.Expectation, begin, either.Token);
            var outcome = new DemoOutcome(step, step.Expectation.First - begin, step.Expectation.Last - begin, Failure: null);
            _timeline.Conclude(outcome, begin);
            return outcome;
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string failure = e is OperationCanceledException && limit.IsCancellationRequested
                ? $"after {step.Limit.TotalSeconds:0} s, these nodes had not seen it: {step.Expectation.Missing()}"
                : e.Message;
            _timeline.Miss(failure);
            return new DemoOutcome(step, First: null, Last: null, failure);
        }
    }

    private async Task ObserveAsync(DemoExpectation expectation, TimeSpan begin, CancellationToken cancellationToken)
    {
        while (!expectation.IsMet)
        {
            DemoSighting sighting = await _script.Sightings.ReadAsync(cancellationToken);
            if (expectation.Take(sighting) is { } seen)
            {
                _timeline.Saw(sighting, seen, begin);
            }
            else if (sighting.Event is MemberFailed or NameConflict)
            {
                _timeline.Surprise(sighting);
            }
        }
    }
}
