using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Dissemination;

/// <summary>
/// Sends news and the application's messages to a few random members at each tick. Members that died recently get them too, so that they can
/// refute.
/// </summary>
internal sealed class Gossiper(NodeContext node, OutgoingQueues queues, PacketSender sender, Random random)
{
    /// <summary>
    /// How often a node that does not gossip checks whether there are other members, to which its probes can carry the queued messages.
    /// </summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private readonly bool _gossips = node.Options.GossipInterval > TimeSpan.Zero;
    private readonly TimeSpan _interval = node.Options.GossipInterval > TimeSpan.Zero ? node.Options.GossipInterval : IdleInterval;
    private readonly HashSet<string> _hadTurn = new(StringComparer.Ordinal);

    /// <summary>
    /// A node that is short of processor time leaves a backlog of news to its probes. Otherwise it would starve its streams, and spend its time on news that
    /// is about to be replaced.
    /// </summary>
    private bool Yields => node.Lateness.IsRecent && queues.News.Count > NewsFlood.Few;

    /// <summary>Whether this node has just started and is still asking its seeds. Broadcasts wait for the result.</summary>
    public Func<bool> ExpectsMembers { get; set; } = static () => false;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A timer that goes on while the process is paused: a member that runs for moments only then sends its refutations twice as soon.
        using var timer = new PeriodicTimer(_interval, node.Time);
        while (true)
        {
            // Nothing to send, no ticks: most nodes are in this state most of the time.
            timer.Period = Timeout.InfiniteTimeSpan;
            if (queues.News.Count == 0 && queues.Messages.Count == 0)
            {
                await queues.Filled.WaitAsync(cancellationToken);
            }

            // Starts at a random moment, so that nodes that heard the same news do not all send at the same time.
            timer.Period = TimeSpan.FromMilliseconds(1 + Math.Floor((_interval * random.NextDouble()).TotalMilliseconds));
            await timer.WaitForNextTickAsync(cancellationToken);
            timer.Period = _interval;
            while (queues.News.Count > 0 || queues.Messages.Count > 0)
            {
                PassOn();
                long due = node.Time.After(node.Time.GetTimestamp(), _interval);
                await timer.WaitForNextTickAsync(cancellationToken);
                node.NoteWait(due);
            }
        }
    }

    private void PassOn()
    {
        Member[] receivers = ChooseReceivers(Yields ? 1 : node.Options.GossipNodes);
        if (receivers.Length == 0)
        {
            queues.News.ReleaseWaiters();
        }

        // Callers are told that there was no member, so a member that has only seemed to fail must not get their broadcasts.
        if (queues.Messages.Count > 0 && IsAlone())
        {
            queues.Messages.Prune(0, BroadcastOutcome.NoMembers);
        }

        if (!_gossips || (Yields && queues.Messages.Count == 0))
        {
            return;
        }

        foreach (Member receiver in receivers)
        {
            sender.Begin();

            // Short-lived members can outnumber the live ones, and would use up the sendings of a broadcast.
            sender.Piggyback(countsMessages: receiver.IsLive);
            if (sender.IsEmpty)
            {
                return;
            }

            sender.Send(receiver.Address, receiver.Versions.ProtocolMaximum);
        }
    }

    private bool IsAlone() => !ExpectsMembers() && !node.Table.Snapshot.Any(member => !node.Local.IsHere(member));

    /// <summary>
    /// While application messages wait, the members take turns. Nothing repairs a broadcast at a memberlist peer, so none of its
    /// sendings should go to a member that has had it from this node.
    /// </summary>
    private Member[] ChooseReceivers(int count)
    {
        IEnumerable<Member> candidates = node.Table.Snapshot.All.InRandomOrder(random).Where(member => !node.Local.IsHere(member)
            && (member.IsLive || node.Time.GetElapsedTime(member.StateChangedTimestamp) <= node.Options.GossipToTheDeadTime));
        if (queues.Messages.Count == 0)
        {
            _hadTurn.Clear();
            return [.. candidates.Take(count)];
        }

        Member[] receivers = [.. candidates.Where(member => !_hadTurn.Contains(member.Name)).Take(count)];
        if (receivers.Length < count || _hadTurn.Count >= node.Table.Snapshot.KnownCount)
        {
            _hadTurn.Clear();
            receivers = [.. receivers.Union(candidates).Take(count)];
        }

        _hadTurn.UnionWith(receivers.Select(member => member.Name));
        return receivers;
    }
}
