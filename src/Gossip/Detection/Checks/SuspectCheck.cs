using Gossip.Diagnostics;
using Gossip.Load;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Scheduling;

namespace Gossip.Detection.Checks;

/// <summary>
/// Asks suspects for their refutation. Gossip can miss this node, and memberlist never repeats a refutation: it ignores an accusation that it has
/// answered before. But its state still has the refutation, so a suspect that answers a ping is asked for its state (protocol section 10).
/// </summary>
internal sealed class SuspectCheck(NodeContext node, Pinger pinger, WorkQueue work, Errands errands)
{
    private static readonly TimeSpan s_shortestRound = TimeSpan.FromMilliseconds(1);

    /// <summary>All suspects share one timer, because a partition brings hundreds.</summary>
    private readonly SuspectQueue _queue = new(node.Time, name => Find(node, name)?.Suspicion);
    private bool _isRunning;

    /// <summary>Gets the state of a member and applies what the member says of itself. Returns whether it answered.</summary>
    public Func<NodeAddress, CancellationToken, Task<bool>>? AskStateAsync { get; set; }

    private long Now => node.Time.GetTimestamp();

    /// <summary>
    /// Asks a member regularly for as long as it is suspect. This never delays the verdict. Called again whenever its timeout changes.
    /// </summary>
    public void Schedule(string name, Suspicion suspicion)
    {
        node.Strand.AssertCurrent();
        if (!node.Options.Rules.AskSuspects)
        {
            return;
        }

        // The earliest verdict comes after TimeToAnswer, so one round is over by then.
        var round = TimeSpan.FromTicks(Math.Clamp(suspicion.TimeToAnswer.Ticks / 2, s_shortestRound.Ticks, Timestamps.LongestWait.Ticks));
        _queue.Add(name, round, verdict: node.Time.After(suspicion.StartedTimestamp, suspicion.Timeout), Now);
        if (!_isRunning)
        {
            _isRunning = true;
            errands.Start("asking suspects", AskInTurnAsync);
        }
    }

    private static MemberRecord? Find(NodeContext node, string name) => node.Table.TryFind(name, out MemberRecord? record) ? record : null;

    private async Task AskInTurnAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (_queue.NextDue is { } due)
            {
                await node.Time.DelayUntilAsync(due, cancellationToken);
                if (await work.WaitAsync(WorkKind.SuspectCheck, () => _queue.FindNext(Now) is not null, cancellationToken))
                {
                    AskNext();
                }
            }
        }
        finally
        {
            _isRunning = false;
        }
    }

    /// <summary>The suspect is chosen only when the budget allows a ping, because a more urgent one may come during the wait.</summary>
    private void AskNext()
    {
        node.Strand.AssertCurrent();
        if (_queue.FindNext(Now) is { } suspect && Find(node, suspect.Name) is { Suspicion: { } suspicion } record)
        {
            _queue.NoteQuestion(suspect, suspicion, Now);
            errands.Start("asking a suspect", stopping => AskAsync(suspect, record, suspicion, stopping));
        }
    }

    private async Task AskAsync(Suspect suspect, MemberRecord record, Suspicion suspicion, CancellationToken cancellationToken)
    {
        if (!await SendsStateAsync(record, suspicion, suspect.Round, cancellationToken))
        {
            _queue.NoteSilence(suspect, suspicion);
        }
    }

    private async Task<bool> SendsStateAsync(MemberRecord record, Suspicion suspicion, TimeSpan round, CancellationToken cancellationToken)
    {
        if (!await pinger.AnswersAccusationAsync(record.Current, cancellationToken) || AskStateAsync is not { } ask)
        {
            return false;
        }

        // The suspect may have refuted only now. Without this time for gossip, a whole cluster would ask for its state.
        await node.Time.DelayAsync(round / 2, cancellationToken);
        return await work.WaitAsync(WorkKind.PushPull, () => record.Suspicion == suspicion, cancellationToken)
            && await ask(record.Current.ListedAddress, cancellationToken);
    }
}
