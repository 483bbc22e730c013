using Gossip.Diagnostics;
using Gossip.Links;
using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Detection;

/// <summary>
/// The failure detector (SWIM §3.1, Lifeguard §IV). It pings one member in each protocol period: directly, then through other members and over a
/// stream. If no answer comes in any way, it suspects the member.
/// </summary>
internal sealed class Prober(
    NodeContext node, ProbeOrder order, Pinger pinger, ProbeResults results, AddressWatch addressWatch, MembershipMailbox mailbox)
{
    /// <summary>The member that the next period probes a second time.</summary>
    private NodeAddress? _silent;

    /// <summary>The clock whose timers wake this loop.</summary>
    public TimeProvider Timers { get; init; } = node.Time;

    /// <summary>The members that this node watches in addition to probing them. Chosen again in each period.</summary>
    public required MemberWatches Watches { get; init; }

    /// <summary>Finds another way for packets to members that get no datagrams.</summary>
    public PacketDetours? Detours { get; init; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (node.Options.ProbeInterval <= TimeSpan.Zero)
        {
            return;
        }

        using var probe = new PendingProbe(Timers, continuesInline: true) { KeepsPayload = results.WantPayloads };
        using CancellationTokenRegistration registration = cancellationToken.UnsafeRegister(static p => ((PendingProbe)p!).Cancel(), probe);
        await node.Time.DelayAsync(order.DrawStart(node.Options.ProbeInterval), cancellationToken);
        using var timer = new PeriodicTimer(node.Options.ProbeInterval, Timers);
        while (true)
        {
            long started = node.Time.GetTimestamp();
            Watches.Update();
            Member? again = _silent is { } silent && node.Table.Find(silent) is { IsLive: true } member ? member : null;
            _silent = null;
            if ((again ?? order.Next()) is { } target)
            {
                try
                {
                    Attempt attempt = Begin(target, probe, started) with { IsSecond = again is not null };

                    // Awaited here and not in a method of its own, so that the state of the loop is allocated only once.
                    bool isAnswered = attempt.IsSent && await probe.WaitAsync(attempt.Timeout);
                    bool isLate = results.RanLate(node.Time.GetElapsedTime(attempt.Sent) - attempt.Timeout);
                    if (isAnswered)
                    {
                        Complete(attempt, probe);
                    }
                    else if (isLate)
                    {
                        results.Abandon();
                    }
                    else if (!cancellationToken.IsCancellationRequested)
                    {
                        await ProbeFurtherAsync(attempt, probe, cancellationToken);
                    }
                }
                finally
                {
                    pinger.Pending.Remove(probe);
                }
            }
            else
            {
                results.NoTarget();
            }

            // The timer may have ticked during the probe, so only the clock shows whether the period is over.
            while (RestOfPeriod(started) is var rest && rest > TimeSpan.Zero)
            {
                long due = node.Time.After(node.Time.GetTimestamp(), rest);
                timer.Period = rest;
                await timer.WaitForNextTickAsync(cancellationToken);
                results.RanLate(node.Time.GetElapsedTime(due));
            }
        }
    }

    /// <summary>Returns the rest of the period in whole milliseconds, which is what timers count, and at most the longest wait.</summary>
    private TimeSpan RestOfPeriod(long started)
    {
        TimeSpan rest = Stretch(node.Options.ProbeInterval) - node.Time.GetElapsedTime(started);
        return TimeSpan.FromMilliseconds(Math.Min(Math.Ceiling(rest.TotalMilliseconds), Timestamps.LongestWait.TotalMilliseconds));
    }

    private TimeSpan Stretch(TimeSpan time) => node.Options.Rules.ScaleProbing ? results.Stretch(time) : time;

    /// <summary>Sends the ping, and expects its answer from now on.</summary>
    private Attempt Begin(Member target, PendingProbe probe, long started)
    {
        node.Table.TryFind(target.Name, out MemberRecord? record);
        TimeSpan timeout = Stretch(results.TimeoutFor(record));
        pinger.Pending.Add(probe, target.Address);
        long sent = node.Time.GetTimestamp();
        return new Attempt(target, record, started, sent, timeout, pinger.SendProbe(target, probe));
    }

    /// <summary>Handles an answer that came in time.</summary>
    private void Complete(in Attempt attempt, PendingProbe probe)
    {
        TimeSpan roundTrip = node.Time.GetElapsedTime(attempt.Sent, probe.AcknowledgedTimestamp);
        results.Succeed(attempt.Target, ProbeOutcome.Acknowledged, attempt.Started);
        results.Measure(attempt.Target, attempt.Record, roundTrip);
        results.Answered(attempt.Target, roundTrip, probe.Payload);
        if (node.Differences.Differs(probe.Digest) || results.Pause?.HasDoubts == true)
        {
            node.Differences.Ask(attempt.Target.Address);
        }
    }

    /// <summary>Tries other ways to reach the member, after the ping timed out or could not be sent.</summary>
    private async Task ProbeFurtherAsync(Attempt attempt, PendingProbe probe, CancellationToken cancellationToken)
    {
        attempt.Record?.RoundTrip.BackOff();
        addressWatch.Look(attempt.Target.EndPoint);
        Detours?.Missed(attempt.Target);
        await ProbeThroughOthersAsync(attempt, probe, cancellationToken);
        if (probe.IsAcknowledgedBy(attempt.Target.EndPoint))
        {
            // Late, but from the member itself and not from a relay.
            results.Measure(attempt.Target, attempt.Record, node.Time.GetElapsedTime(attempt.Sent, probe.AcknowledgedTimestamp));
        }
    }

    private async Task ProbeThroughOthersAsync(Attempt attempt, PendingProbe probe, CancellationToken cancellationToken)
    {
        Member target = attempt.Target;
        (int relays, int expectedNacks) = pinger.Relays.Ask(target, probe);
        TimeSpan rest = results.Stretch(node.Options.ProbeInterval) - node.Time.GetElapsedTime(attempt.Started);
        long due = node.Time.After(node.Time.GetTimestamp(), rest);
        using var streamPing = new CancellationTokenSource();
        bool overStream = await pinger.Streams.MayPingAsync(target);
        Task<StreamAnswer> streamAnswer = overStream ? PingOverStreamAsync(target, probe, rest, streamPing.Token) : Task.FromResult(StreamAnswer.None);

        bool acknowledged = node.Options.AdaptiveProbeTimeout && relays == expectedNacks
            ? await WaitForAnswersAsync(probe, relays, overStream, attempt.Timeout, rest)
            : await probe.WaitAsync(rest);
        streamPing.Cancel();
        StreamAnswer streamResult = await streamAnswer;
        if (acknowledged)
        {
            results.Succeed(target, ProbeOutcome.AcknowledgedLate, attempt.Started);
        }
        else if (streamResult.IsAnswered)
        {
            results.Succeed(target, ProbeOutcome.PacketsBlocked, attempt.Started);
            addressWatch.Look(target.EndPoint, results.GetsNoPackets);
            if (Detours?.TryStart(target) != true && node.Diagnostics.Throttle.Allows(LogCause.PacketsBlocked, out LeftOut leftOut))
            {
                node.Diagnostics.Log.PacketsBlocked(target.Name, target.EndPoint, node.Local.EndPoint, leftOut);
            }
        }
        else if (results.RanLate(node.Time.GetElapsedTime(due)))
        {
            results.Abandon();
        }
        else if (node.Lateness.IsRecent && !attempt.IsSecond && !streamResult.IsRefused)
        {
            // A false suspicion makes every node busier. A refusal is no matter of time.
            results.Repeat(expectedNacks, probe.Nacks);
            _silent = target.Address;
        }
        else if (!cancellationToken.IsCancellationRequested)
        {
            results.Fail(target, expectedNacks, probe.Nacks);
            mailbox.Post(new MembershipCommand.SuspectUnresponsive(target.Name, target.Incarnation, SuspicionReason.NoAnswer));
            if (streamResult.IsRefused)
            {
                Watches.CheckSilent(target);
            }
        }
    }

    /// <summary>
    /// Waits for an ack as long as a fixed timeout would, then until all relays have sent a nack: a node that receives all nacks did not miss the
    /// ack because it is slow or badly connected itself. The stream gets twice as long as a packet, since it takes two round trips.
    /// </summary>
    private async ValueTask<bool> WaitForAnswersAsync(PendingProbe probe, int relays, bool overStream, TimeSpan timeout, TimeSpan rest)
    {
        TimeSpan least = AtMost(rest, Stretch(node.Options.ProbeTimeout) - timeout);
        TimeSpan streamTime = overStream ? AtMost(rest, 2 * timeout) - least : TimeSpan.Zero;
        return await probe.WaitAsync(least)
            || await probe.WaitAsync(streamTime, relays, andStream: true)
            || await probe.WaitAsync(rest - least - (streamTime > TimeSpan.Zero ? streamTime : TimeSpan.Zero), relays);
    }

    private static TimeSpan AtMost(TimeSpan most, TimeSpan time) => time < most ? time : most;

    /// <summary>Pings over a stream. A failure may end the wait for the ack early; a success does not, since the ack may still come.</summary>
    private async Task<StreamAnswer> PingOverStreamAsync(Member target, PendingProbe probe, TimeSpan timeout, CancellationToken cancellationToken)
    {
        StreamAnswer answer = await pinger.Streams.PingAsync(target.Address, probe.SequenceNumber, timeout, cancellationToken);
        if (!answer.IsAnswered && !cancellationToken.IsCancellationRequested)
        {
            probe.FailStream();
        }

        return answer;
    }

    /// <summary>A probe in progress.</summary>
    /// <param name="Target">The member that is pinged.</param>
    /// <param name="Record">The member's record in the table.</param>
    /// <param name="Started">When the period began.</param>
    /// <param name="Sent">When the ping was sent.</param>
    /// <param name="Timeout">How long to wait for the direct answer.</param>
    /// <param name="IsSent">Whether the packet was passed to the network.</param>
    /// <param name="IsSecond">Whether the member did not answer the previous probe either.</param>
    private readonly record struct Attempt(Member Target, MemberRecord? Record, long Started, long Sent, TimeSpan Timeout, bool IsSent, bool IsSecond = false);
}
