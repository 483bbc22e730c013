using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Synchronization;

/// <summary>Knows whether the application has merged another member's state since this node was last alone.</summary>
internal sealed class FirstMerge(NodeContext node)
{
    private readonly List<TaskCompletionSource> _waiting = [];
    private int _dials;
    private int _merges;
    private bool _hasMerged;
    private bool _isDone;
    private bool _hadOthers;

    public void MembersChanged()
    {
        node.Strand.AssertCurrent();
        bool hasOthers = node.Table.Snapshot.Count > 1;
        if (_hadOthers && !hasOthers)
        {
            _hasMerged = false;
            _isDone = false;
        }

        _hadOthers = hasOthers;
    }

    public void BeginDial()
    {
        node.Strand.AssertCurrent();
        _dials++;
    }

    public void EndDial()
    {
        node.Strand.AssertCurrent();
        _dials--;
        Wake();
    }

    /// <summary>Runs the merge of a received state: first its members, which ends a join, and then the application's part.</summary>
    public async Task TrackAsync(List<RemoteMember> received, Func<Task> mergeAsync)
    {
        node.Strand.AssertCurrent();
        bool isFromAnother = received.Exists(member => !node.Local.Is(member.News.Name));
        _merges++;
        try
        {
            await mergeAsync();
            _hasMerged |= isFromAnother;
        }
        finally
        {
            // Of several seeds, the quickest may be as new as this node, and have no state.
            _merges--;
            _isDone |= _hasMerged && _merges == 0;
            Wake();
        }
    }

    /// <summary>Waits for the merge, at most for the time of a connection and a merge.</summary>
    /// <param name="exchange">Fetches the state if this node has heard of its members only by gossip, as after a restart.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task WaitAsync(PushPullExchange exchange, CancellationToken cancellationToken)
    {
        if (_isDone || node.Options.StateExchange is null)
        {
            return;
        }

        TimeSpan limit = TimeSpan.FromTicks(Math.Min(2 * node.Options.StreamTimeout.Ticks, Timestamps.LongestWait.Ticks));
        using CancellationTokenSource deadline = node.Time.CreateTimeout(limit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            foreach (Member member in node.Table.Snapshot.Where(member => !node.Local.IsHere(member)))
            {
                await WaitForExchangesAsync(either.Token);
                if (_isDone || node.Local.IsLeaving)
                {
                    return;
                }

                await exchange.TryDialAsync(member.ListedAddress, join: true, either.Token);
            }
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!_hasMerged)
            {
                var timeout = new TimeoutException($"No member's state was merged within {limit}. WaitForJoinAsync returns without it.");
                node.Diagnostics.PolicyFailed(nameof(IStateExchange), timeout);
            }
        }
    }

    private async Task WaitForExchangesAsync(CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        while (!_isDone && _dials + _merges > 0)
        {
            TaskCompletionSource changed = Completions.New();
            _waiting.Add(changed);
            await changed.AwaitAsync(cancellationToken);
        }
    }

    private void Wake()
    {
        _waiting.ForEach(waiting => waiting.TrySetResult());
        _waiting.Clear();
    }
}
