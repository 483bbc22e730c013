using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Detection;

/// <summary>
/// Finds out whether the process of a member has ended. Silence has many causes, so a member that does not answer gets time. But when its machine
/// refuses a connection, no process listens there any more, and there is nothing to wait for (protocol section 10).
/// </summary>
internal sealed class CrashCheck(NodeContext node, MembershipMailbox mailbox, Pinger pinger, Errands errands)
{
    /// <summary>The maximum number of concurrent checks. The members beyond this are found by the usual suspicion.</summary>
    private const int Maximum = 256;

    /// <summary>The number of other members that must not reach the member either. This node alone may be behind a firewall.</summary>
    private const int Witnesses = 2;

    /// <summary>How often others are asked. They may have ended at the same moment, and are known as suspects the next time.</summary>
    private const int Rounds = 3;

    /// <summary>
    /// After a failed probe, a member is checked at most once in this time. If it is still there afterwards, its refusals come from a firewall.
    /// </summary>
    private static readonly TimeSpan Distrust = TimeSpan.FromMinutes(10);

    /// <summary>When members were last checked after a failed probe, the oldest first.</summary>
    private readonly OrderedDictionary<NodeAddress, long> _checked = [];

    /// <summary>The members being checked, and how long they get to answer: no time if another node has declared them failed.</summary>
    private readonly HashSet<(string Member, TimeSpan? Patience)> _underWay = [];

    /// <summary>Raised for a member that has refused a connection, and then answered on another one.</summary>
    public event Action<Member>? Restarted;

    /// <summary>Checks a member whose process seems to have ended, and declares it failed if other members do not reach it either.</summary>
    /// <param name="member">The member.</param>
    /// <param name="isPatient">
    /// Whether the member gets two more probe intervals to answer. If a firewall has always refused connections to it, its process may only be
    /// paused.
    /// </param>
    public void Check(Member member, bool isPatient)
    {
        while (_checked.Count > 0 && (_checked.Count == Maximum || node.Time.GetElapsedTime(_checked.GetAt(0).Value) > Distrust))
        {
            _checked.RemoveAt(0);
        }

        if (isPatient && !_checked.TryAdd(member.Address, node.Time.GetTimestamp()))
        {
            return;
        }

        TimeSpan restart = node.Options.Limits.RestartTime, pause = 2 * node.Options.ProbeInterval;
        Start(member, isPatient && pause > restart ? pause : restart);
    }

    /// <summary>Checks a member that another node has declared failed, and believes that if its machine refuses this node too.</summary>
    public void Confirm(Member member) => Start(member, patience: null);

    private void Start(Member member, TimeSpan? patience)
    {
        if (node.DetectsCrashes && _underWay.Count < Maximum && _underWay.Add((member.Name, patience)))
        {
            errands.Start("checking whether a process has ended", stopping => RunAsync(member, patience, stopping));
        }
    }

    private async Task RunAsync(Member member, TimeSpan? patience, CancellationToken cancellationToken)
    {
        try
        {
            if (await pinger.Streams.MayPingAsync(member))
            {
                await (patience is { } time ? CheckAsync(member, time, cancellationToken) : ConfirmAsync(member, cancellationToken));
            }

            if (patience is null)
            {
                // One bad member must not make all others connect again and again.
                await node.Time.DelayAsync(node.Options.ProbeTimeout, cancellationToken);
            }
        }
        finally
        {
            _underWay.Remove((member.Name, patience));
        }
    }

    private async Task CheckAsync(Member member, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (!(await PingAsync(member, cancellationToken)).IsRefused)
        {
            return;
        }

        mailbox.Post(new MembershipCommand.SuspectUnresponsive(member.Name, member.Incarnation, SuspicionReason.ProcessEnded));
        for (int round = 0; round < Rounds && !cancellationToken.IsCancellationRequested; round++)
        {
            if (await IsReachedByOthersAsync(member, round == 0 ? patience : TimeSpan.Zero, cancellationToken) is { } isReached)
            {
                StreamAnswer last = await (isReached ? PingAsync(member, cancellationToken) : ConfirmAsync(member, cancellationToken));
                if (last.IsAnswered)
                {
                    Restarted?.Invoke(member);
                }

                return;
            }
        }
    }

    private async Task<StreamAnswer> ConfirmAsync(Member member, CancellationToken cancellationToken)
    {
        // A refutation shows that the member is alive. New metadata does not: it may be the last thing that the process sent.
        if (node.Table.Find(member.Address) is { } current && !current.MetadataArray.AsSpan().SequenceEqual(member.MetadataArray))
        {
            member = current;
        }

        StreamAnswer answer = await PingAsync(member, cancellationToken);
        if (answer.IsRefused)
        {
            mailbox.Post(new MembershipCommand.DeclareEnded(member.Name, member.Incarnation));
        }

        return answer;
    }

    /// <summary>Gives the process time to restart, while other members ping it too.</summary>
    /// <returns>Whether it has answered; <see langword="null"/> if too few of the others have said that it has not.</returns>
    private Task<bool?> IsReachedByOthersAsync(Member member, TimeSpan patience, CancellationToken cancellationToken) => pinger.ExpectAsync(
        member.Address,
        async probe =>
        {
            long started = node.Time.GetTimestamp();
            pinger.SendProbe(member, probe);
            (int relays, _) = pinger.Relays.Ask(member, probe);
            int witnesses = Math.Min(relays, Witnesses);
            bool isReached = await probe.WaitAsync(patience)
                || (witnesses > 0 && await probe.WaitAsync((1.5 * node.Options.ProbeTimeout) - node.Time.GetElapsedTime(started), witnesses));
            return isReached || (probe.Nacks >= witnesses && !cancellationToken.IsCancellationRequested) ? isReached : (bool?)null;
        },
        cancellationToken);

    private Task<StreamAnswer> PingAsync(Member member, CancellationToken cancellationToken) =>
        pinger.Streams.PingAsync(member.Address, pinger.Pending.NextSequenceNumber(), node.Options.ProbeTimeout, cancellationToken);
}
