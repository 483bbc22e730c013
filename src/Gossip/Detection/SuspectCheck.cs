using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Detection;

/// <summary>
/// Asks suspects for their refutation. Gossip can miss this node, and memberlist never repeats a refutation: it ignores an accusation that it has
/// answered before. But its state still has the refutation, so a suspect that answers a ping is asked for its state (protocol section 10).
/// </summary>
internal sealed class SuspectCheck(NodeContext node, Pinger pinger, WorkQueue work, Errands errands)
{
    private static readonly TimeSpan s_shortestRound = TimeSpan.FromMilliseconds(1);

    /// <summary>The suspects, in the order in which they are due. They share one timer, because a partition brings hundreds.</summary>
    private readonly Queue<Suspect> _inTurn = [];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);

    /// <summary>Gets the state of a member and applies what the member says of itself. Returns whether it answered.</summary>
    public Func<NodeAddress, CancellationToken, Task<bool>>? AskStateAsync { get; set; }

    /// <summary>Asks a member regularly for as long as it is suspect. This never delays the verdict.</summary>
    public void Start(string name, Suspicion suspicion)
    {
        if (!node.Options.Rules.AskSuspects || !_names.Add(name))
        {
            return;
        }

        // The earliest verdict comes after TimeToAnswer, so one round is over by then.
        var round = TimeSpan.FromTicks(Math.Clamp(suspicion.TimeToAnswer.Ticks / 2, s_shortestRound.Ticks, Timestamps.LongestWait.Ticks));
        Enqueue(new Suspect(name, round));
        if (_names.Count == 1)
        {
            errands.Start("asking suspects", AskInTurnAsync);
        }
    }

    private void Enqueue(Suspect suspect)
    {
        suspect.Due = node.Time.After(node.Time.GetTimestamp(), suspect.Round);
        _inTurn.Enqueue(suspect);
    }

    private async Task AskInTurnAsync(CancellationToken cancellationToken)
    {
        while (_inTurn.TryDequeue(out Suspect? suspect))
        {
            await node.Time.DelayUntilAsync(suspect.Due, cancellationToken);
            bool mayAsk = await work.WaitAsync(WorkKind.SuspectCheck, () => NeedsQuestion(suspect), cancellationToken);
            if (Find(suspect) is not { Suspicion: { } suspicion } record)
            {
                _names.Remove(suspect.Name);
                continue;
            }

            Enqueue(suspect);
            if (mayAsk)
            {
                suspect.Asked = suspicion;
                errands.Start("asking a suspect", stopping => AskAsync(suspect, record, suspicion, stopping));
            }
        }
    }

    private MemberRecord? Find(Suspect suspect) => node.Table.TryFind(suspect.Name, out MemberRecord? record) ? record : null;

    private bool NeedsQuestion(Suspect suspect) => Find(suspect)?.Suspicion is { } suspicion && suspicion != suspect.Asked;

    private async Task AskAsync(Suspect suspect, MemberRecord record, Suspicion suspicion, CancellationToken cancellationToken)
    {
        if (!await SendsStateAsync(record, suspicion, suspect.Round, cancellationToken) && suspect.Asked == suspicion)
        {
            suspect.Asked = null;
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
            && await ask(record.Current.Address, cancellationToken);
    }

    private sealed record Suspect(string Name, TimeSpan Round)
    {
        public long Due { get; set; }

        /// <summary>The suspicion about which the member is being asked, or has sent its state.</summary>
        public Suspicion? Asked { get; set; }
    }
}
