using Gossip.Scheduling;

namespace Gossip.Synchronization;

/// <summary>
/// Lets the answers wait while many nodes join through this one, so that each answer names all of them. Otherwise a node would learn only of
/// those that came before it, and of the rest through gossip and further exchanges (protocol section 10).
/// </summary>
internal sealed class JoinBurst(GossipOptions options)
{
    /// <summary>This many joins of a burst are answered immediately.</summary>
    private const int Few = 32;

    /// <summary>A burst ends when no node has joined for this long: 200 ms with the 10 s of a local network.</summary>
    private readonly TimeSpan _gap = options.StreamTimeout / 50;
    private readonly TimeSpan _longestWait = options.StreamTimeout / 5;

    /// <summary>Each answer that waits occupies a stream, and nodes that are not members get half of the streams.</summary>
    private readonly int _mostWaiting = options.Limits.MaximumStreams / 2;

    private readonly TimeProvider _time = options.TimeProvider;
    private readonly Signal _changed = new();
    private readonly List<string> _early = [];
    private string[] _outdated = [];
    private TaskCompletionSource _released = Completions.New();
    private long _end;
    private int _joins;
    private int _waiting;

    /// <summary>Counts a join.</summary>
    /// <returns>Whether its answer should wait.</returns>
    public bool Add()
    {
        long now = _time.GetTimestamp();
        _joins = now < _end ? Math.Min(_joins, Few) + 1 : 1;
        _end = _time.After(now, _gap);
        if (_joins == 1)
        {
            _early.Clear();
        }

        return _joins > Few && options.Rules.FollowUpJoins;
    }

    /// <summary>Notes a node whose answer did not wait.</summary>
    public void AnsweredEarly(string name)
    {
        if (_early.Count < Few)
        {
            _early.Add(name);
        }
    }

    /// <summary>Returns, once, the nodes that were answered before the others of their burst had come.</summary>
    public string[] TakeOutdated()
    {
        string[] outdated = _outdated;
        _outdated = [];
        return outdated;
    }

    /// <summary>Waits until the burst ends, the first caller has waited long enough, or too many wait.</summary>
    public Task WaitAsync(CancellationToken cancellationToken)
    {
        if (++_waiting >= _mostWaiting)
        {
            _changed.Set();
        }

        return _waiting == 1 ? ReleaseLaterAsync(cancellationToken) : _released.AwaitAsync(cancellationToken);
    }

    private async Task ReleaseLaterAsync(CancellationToken cancellationToken)
    {
        long latest = _time.After(_time.GetTimestamp(), _longestWait);
        using var timer = new DeadlineTimer(_time, _changed.Set);
        try
        {
            while (_waiting < _mostWaiting && Math.Min(_end, latest) is var due && _time.GetTimestamp() < due)
            {
                timer.Set(due);
                await _changed.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            _outdated = _early.Count > 0 ? [.. _early] : _outdated;
            _early.Clear();
            TaskCompletionSource released = _released;
            (_released, _waiting) = (Completions.New(), 0);
            released.TrySetResult();
        }
    }
}
