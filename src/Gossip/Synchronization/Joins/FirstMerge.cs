using Gossip.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Synchronization.Joins;

/// <summary>
/// Knows whether the application has merged another member's state since this node was last alone, and fetches one if it has not. A
/// marked state is merged too, but ends the wait only when no better one is to be had: see <see cref="FirstStateRule"/>.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="hasTried">Returns whether the first attempt to join in the background has ended, or there is none.</param>
/// <param name="errands">Runs the exchanges that fetch a state.</param>
internal sealed class FirstMerge(NodeContext node, Func<bool> hasTried, Errands errands)
{
    /// <summary>The members that have sent a marked state, and so are not asked.</summary>
    private readonly HashSet<string> _senders = new(StringComparer.Ordinal);
    private ReceivedState _received;
    private int _calls;
    private int _merges;
    private bool _isDone;
    private bool _hasHadState;
    private bool _hadOthers;

    public ExchangesUnderWay UnderWay { get; } = new(node);

    /// <summary>The mark of a state that is read now.</summary>
    public StateMark Mark => FirstStateRule.MarkOf(_hasHadState, hasTried(), _calls, _received);

    public void MembersChanged()
    {
        node.Strand.AssertCurrent();
        bool hasOthers = node.Table.Snapshot.Count > 1;
        if (_hadOthers && !hasOthers)
        {
            _received = ReceivedState.Nothing;
            _isDone = false;
            _senders.Clear();
        }

        _hadOthers = hasOthers;
    }

    /// <summary>Notes that the application joins, or waits for a state, until <see cref="EndCall"/>.</summary>
    public void BeginCall()
    {
        node.Strand.AssertCurrent();
        _calls++;
    }

    public void EndCall()
    {
        node.Strand.AssertCurrent();
        _calls--;
    }

    /// <summary>Runs the merge of a received state: first its members, which ends a join, and then the application's part.</summary>
    public async Task TrackAsync(PushPullHeader header, List<RemoteMember> received, Func<Task> mergeAsync)
    {
        bool isFromAnother = received.Exists(member => !node.Local.Is(member.News.Name));
        string? sender = header.IsSenderFirst && isFromAnother ? received[0].News.Name : null;
        using ExchangesUnderWay.Exchange exchange = UnderWay.Begin();
        _merges++;
        try
        {
            await mergeAsync();
            if (isFromAnother)
            {
                NoteMerged(header.Mark, sender);
            }
        }
        finally
        {
            // Earlier versions mark nothing, and of several seeds, the quickest may be as new as this node.
            _merges--;
            _isDone |= _received == ReceivedState.Unmarked && _merges == 0;
        }
    }

    /// <summary>Waits for the merge, at most for the time of a connection and a merge. It does not wait for a member to appear.</summary>
    /// <param name="exchange">Fetches the state if only marked ones have come, or this node knows its members only by gossip.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task WaitAsync(PushPullExchange exchange, CancellationToken cancellationToken)
    {
        if (_isDone || node.Options.StateExchange is null)
        {
            return;
        }

        TimeSpan limit = TimeSpan.FromTicks(Math.Min(2 * node.Options.StreamTimeout.Ticks, Timestamps.LongestWait.Ticks));
        using LinkedTimeout deadline = node.Time.CreateTimeout(limit, cancellationToken);
        try
        {
            await FetchAsync(exchange, deadline.Token);
            Conclude();
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_received != ReceivedState.Unmarked)
            {
                var timeout = new TimeoutException($"No member's state was merged within {limit}. WaitForJoinAsync returns without it.");
                node.Diagnostics.PolicyFailed(nameof(IStateExchange), timeout);
            }
        }
    }

    private void NoteMerged(StateMark mark, string? sender)
    {
        _received = FirstStateRule.After(_received, mark);
        _senders.RemoveWhere(name => !node.Table.TryFind(name, out _));
        if (_received == ReceivedState.Unmarked)
        {
            _hasHadState = true;
            _senders.Clear();
        }
        else if (sender is not null && node.Options.StateExchange is not null)
        {
            _senders.Add(sender);
        }
    }

    private async Task FetchAsync(PushPullExchange exchange, CancellationToken cancellationToken)
    {
        var asked = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            await UnderWay.WaitAsync(() => _isDone, cancellationToken);
            if (_isDone || node.Local.IsLeaving || ChooseMembers(asked) is not [_, ..] members)
            {
                return;
            }

            foreach (Member member in members)
            {
                asked.Add(member.Name);
                Ask(member, exchange);
            }
        }
    }

    private Member[] ChooseMembers(HashSet<string> asked)
    {
        IEnumerable<Member> others = node.Table.Snapshot.Where(member => !node.Local.IsHere(member))
            .ExceptBy(asked.Concat(_senders), member => member.Name);
        return [.. FirstStateRule.BestFirst(others, node.Local.Run).Take(FirstStateRule.CountToAsk(_received, asked.Count))];
    }

    /// <summary>Unlike a seed, a member is known to run, so it is waited for however long it takes to connect.</summary>
    private void Ask(Member member, PushPullExchange exchange)
    {
        ExchangesUnderWay.Exchange awaited = UnderWay.Begin();
        errands.Start("asking a member for the state", async stopping =>
        {
            using (awaited)
            {
                await exchange.TryDialAsync(member.ListedAddress, join: true, stopping);
            }
        });
    }

    private void Conclude()
    {
        _isDone |= _received == ReceivedState.OfJoiningNodes;
        _senders.Clear(); // a later wait may ask them again
        bool lacksState = _received == ReceivedState.Withheld && !node.Local.IsLeaving;
        if (lacksState && node.Diagnostics.Throttle.Allows(LogCause.StateWithheld, out LeftOut leftOut))
        {
            node.Diagnostics.Log.StateWithheld(leftOut);
        }
    }
}
