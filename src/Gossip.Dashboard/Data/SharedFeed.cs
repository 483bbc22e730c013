using Gossip.Scheduling;

namespace Gossip.Dashboard.Data;

/// <summary>One feed for all open pages. It runs while there is one: the first starts it, and the last waits until it has ended.</summary>
internal sealed class SharedFeed(INode node, TimeProvider time, DashboardLog log)
{
    private readonly Lock _gate = new();
    private Run? _current;

    /// <summary>Reads the feed until the result is disposed.</summary>
    public Visit Enter()
    {
        lock (_gate)
        {
            if (_current is null || _current.Feed.Board.IsEnded)
            {
                _current = Start();
            }

            _current.Visitors++;
            return new Visit(this, _current);
        }
    }

    private Run Start()
    {
        var run = new Run(new Feed(node, time, log));
        run.Running = CallerContext.Detach(() => run.Feed.RunAsync(run.Stop.Token));
        return run;
    }

    private async ValueTask LeaveAsync(Run run)
    {
        lock (_gate)
        {
            if (--run.Visitors > 0)
            {
                return;
            }

            _current = _current == run ? null : _current;
        }

        await run.Stop.CancelAsync();
        await run.Running;
        run.Stop.Dispose();
    }

    /// <summary>A page that is open.</summary>
    internal sealed class Visit(SharedFeed owner, Run run) : IAsyncDisposable
    {
        /// <summary>What the page shows.</summary>
        public Board Board => run.Feed.Board;

        public ValueTask DisposeAsync() => owner.LeaveAsync(run);
    }

    /// <summary>A feed that runs, and how many pages read it.</summary>
    internal sealed class Run(Feed feed)
    {
        public Feed Feed => feed;

        public CancellationTokenSource Stop { get; } = new();

        public Task Running { get; set; } = Task.CompletedTask;

        public int Visitors { get; set; }
    }
}
