using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Detection;

/// <summary>
/// Asks suspects for their refutation. Gossip can miss this node, and memberlist never repeats a refutation: it ignores an accusation that it has
/// answered before. But its state still has the refutation, so a suspect that answers a ping is asked for its state (protocol section 10).
/// </summary>
internal sealed class SuspectCheck(NodeContext node, Pinger pinger, Errands errands)
{
    /// <summary>The maximum number of suspects that are asked concurrently. Others wait for their turn, so a partition causes no flood of pings.</summary>
    private const int MostConcurrent = 8;

    private static readonly Allowance.Share s_turn = new(1, IsMember: true);
    private static readonly TimeSpan s_shortestRound = TimeSpan.FromMilliseconds(1);

    private readonly Allowance _turns = new(MostConcurrent);
    private readonly HashSet<string> _underWay = new(StringComparer.Ordinal);

    /// <summary>Gets the state of a member and applies what the member says of itself. Returns whether it answered.</summary>
    public Func<NodeAddress, CancellationToken, Task<bool>>? AskStateAsync { get; set; }

    /// <summary>
    /// Asks a member regularly for as long as it is suspect. This never delays the verdict. A node that runs late keeps only a few suspects, since
    /// each has a timer.
    /// </summary>
    public void Start(string name, Suspicion suspicion)
    {
        if (node.Options.Rules.AskSuspects && HasRoomFor(1) && _underWay.Add(name))
        {
            // The earliest verdict comes after TimeToAnswer, so one round is over by then.
            var round = TimeSpan.FromTicks(Math.Clamp(suspicion.TimeToAnswer.Ticks / 2, s_shortestRound.Ticks, Timestamps.LongestWait.Ticks));
            errands.Start("asking a suspect", stopping => RunAsync(name, round, stopping));
        }
    }

    private bool HasRoomFor(int more) => _underWay.Count + more <= MostConcurrent || !node.Load.AsksFewSuspects;

    private async Task RunAsync(string name, TimeSpan round, CancellationToken cancellationToken)
    {
        try
        {
            using var timer = new PeriodicTimer(round, node.Time);
            Suspicion? answered = null;
            while (await timer.WaitForNextTickAsync(cancellationToken) && HasRoomFor(0)
                && node.Table.TryFind(name, out MemberRecord? record) && record.Suspicion is { } suspicion)
            {
                if (suspicion != answered && await AskAsync(record, suspicion, round, cancellationToken))
                {
                    answered = suspicion;
                }
            }
        }
        finally
        {
            _underWay.Remove(name);
        }
    }

    /// <returns>Whether the suspect has sent its state.</returns>
    private async Task<bool> AskAsync(MemberRecord record, Suspicion suspicion, TimeSpan round, CancellationToken cancellationToken)
    {
        await _turns.TakeAsync(s_turn, cancellationToken);
        try
        {
            if (record.Suspicion != suspicion || !node.Load.TryCheck()
                || !await pinger.AnswersAccusationAsync(record.Current, cancellationToken))
            {
                return false;
            }

            // The suspect may have refuted only now. Without this time for gossip, a whole cluster would ask for its state.
            await node.Time.DelayAsync(round / 2, cancellationToken);
            return record.Suspicion == suspicion && AskStateAsync is { } ask && await ask(record.Current.Address, cancellationToken);
        }
        finally
        {
            _turns.Return(s_turn);
        }
    }
}
