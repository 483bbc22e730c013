using System.Collections.Concurrent;

namespace Gossip.ChaosTests.Deployments;

/// <summary>The visitors of a platform. Half of them keep making requests during each step. The rest return only after it, so no write repairs their sessions.</summary>
internal sealed class Crowd
{
    private const int Active = 8;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<string> _complaints = new();
    private readonly IDeployment _deployment;
    private readonly Visitor[] _visitors;
    private int _answered;
    private int _failed;

    public Crowd(IDeployment deployment)
    {
        _deployment = deployment;
        _visitors = [.. Enumerable.Range(0, 2 * Active).Select(number => new Visitor($"visitor-{number}", _complaints.Enqueue))];
    }

    /// <summary>The wrong answers so far.</summary>
    public IReadOnlyCollection<string> Complaints => _complaints;

    /// <summary>Visits until a step has ended and all containers are healthy. Then every visitor must get an answer from every container.</summary>
    /// <returns>How many requests were answered during the step, and how many failed.</returns>
    public async Task<(int Answered, int Failed)> WatchAsync(Func<Task> step)
    {
        (_answered, _failed) = (0, 0);
        Task running = RunAsync(step);
        await Task.WhenAll([running, .. _visitors[..Active].Select((visitor, turn) => BrowseAsync(visitor, turn, running))]);
        foreach (SiteClient container in _deployment.Instances)
        {
            await Task.WhenAll(_visitors.Select(visitor => Eventually.Async(() => visitor.VisitAsync(container), $"{container.Name} answers")));
        }

        return (_answered, _failed);
    }

    private async Task RunAsync(Func<Task> step)
    {
        await step();
        foreach (SiteClient container in _deployment.Instances)
        {
            await Eventually.Async(() => container.AnswersAsync("/health"), 2 * Patience.Limit, $"{container.Name} is healthy");
        }
    }

    private async Task BrowseAsync(Visitor visitor, int turn, Task step)
    {
        while (!step.IsCompleted)
        {
            if (_deployment.Entrances is [_, ..] containers)
            {
                bool isAnswered = await visitor.VisitAsync(containers[turn++ % containers.Length]);
                Interlocked.Increment(ref isAnswered ? ref _answered : ref _failed);
            }

            await Task.Delay(s_pause);
        }
    }
}
