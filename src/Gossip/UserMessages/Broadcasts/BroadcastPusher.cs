using Gossip.Diagnostics;
using Gossip.Dissemination;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.UserMessages.Inbox;
using Gossip.Wire;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>Runs the feeds, and ends the push of each broadcast that is confirmed. Sleeps while no broadcast is kept.</summary>
internal sealed class BroadcastPusher(
    NodeContext node, Outbox outbox, Feeds feeds, OfferSupport support, SilentFeeds silent, PacketSender sender)
{
    /// <summary>A broadcast that has been queued for this many probe timeouts shows a backlog.</summary>
    private const int TimeoutsOfBacklog = 10;

    private readonly List<(Member Receiver, List<byte[]> Messages)> _outgoing = [];

    /// <summary>Callers wait in turn for the backlog of a member and for its confirmations, so the gaps can be seconds long.</summary>
    private readonly WaitingSpell _backpressureSpell = new(TimeoutsOfBacklog * node.Options.ProbeTimeout);

    private List<byte[]> _messages = [];
    private (TimeSpan Began, long OwnEnd, TaskCompletionSource Done)? _flush;

    public required ReplacementCheck Replacements { get; init; }

    /// <summary>Whether this node has just started and is still asking its seeds. Broadcasts wait for the result.</summary>
    public Func<bool> ExpectsMembers { get; set; } = static () => false;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await outbox.Changed.WaitAsync(cancellationToken);
        using var timer = new DeadlineTimer(node.Time, outbox.Changed.Set);
        while (true)
        {
            TimeSpan due = Plan(out TimeSpan? longestWait);

            // The transport and the log may be the application's, so they are called without the lock.
            // Compressing for each receiver would take an eighth of the processor time, and save no packet.
            _outgoing.ForEach(each => sender.SendAll(each.Messages, each.Receiver, TrafficKind.User, compresses: false));
            _outgoing.Clear();
            Replacements.StartIfWanted();
            Report(longestWait);
            if (due != TimeSpan.MaxValue)
            {
                timer.Set(node.Time.After(node.Time.GetTimestamp(), due - outbox.Now));
            }

            await outbox.Changed.WaitAsync(cancellationToken);

            // A busy sender keeps the signal set, and the node's other loops need their turn.
            await Task.Yield();
        }
    }

    public void MembersChanged()
    {
        if (!outbox.IsEmpty)
        {
            outbox.Changed.Set();
        }
    }

    public void Accept(in OfferAnswer answer)
    {
        Feed? awaited;
        lock (outbox.Gate)
        {
            Feed? own = TryAccept(feeds.Own, answer);
            if (own is null && TryAccept(feeds.Relayed, answer) is null)
            {
                support.Accept(answer.Token);
            }

            awaited = outbox.Own.Pushing.Count > 0 ? own : null;
        }

        if (answer.IsBusy && awaited is not null)
        {
            TimeSpan now = outbox.Now;
            TimeSpan added = awaited.Waiting.Add(now, now);
            node.Diagnostics.Broadcasts.WaitFor(awaited.Member, added, awaited.Waiting.Duration);
        }

        outbox.Changed.Set();
    }

    /// <summary>Waits until the broadcasts that are queued now have been sent, or the time is over.</summary>
    public async Task FlushAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        TaskCompletionSource done = Completions.New();
        lock (outbox.Gate)
        {
            bool sends = node.Options.GossipInterval > TimeSpan.Zero || node.Options.ProbeInterval > TimeSpan.Zero;
            if (!sends || IsFlushed(outbox.Now, outbox.Own.End))
            {
                return;
            }

            _flush = (outbox.Now, outbox.Own.End, done);
        }

        using var timer = new DeadlineTimer(node.Time, () => done.TrySetResult());
        timer.Set(node.Time.After(node.Time.GetTimestamp(), limit));
        await done.AwaitAsync(cancellationToken);
    }

    /// <summary>Warns of a member that lacks broadcasts which no node will repair.</summary>
    /// <param name="hasShutDown">Whether the repair of the kept broadcasts has ended too.</param>
    public void ReportUnconfirmed(bool hasShutDown)
    {
        if (node.Options.MessageRelay is not null)
        {
            return;
        }

        Feed? behind;
        lock (outbox.Gate)
        {
            TimeSpan now = outbox.Now;
            long repairedFrom = hasShutDown ? outbox.Own.End : outbox.Own.Start;
            behind = feeds.Own.Find(feed => feed.Complete < repairedFrom && IsLeftBehind(feed));

            // A member that still answers learns of its losses from the offers, unless those have ended.
            bool IsLeftBehind(Feed feed) => feed.IsStalled(now) || (hasShutDown && feed.Backlog is not null);
        }

        if (behind is not null)
        {
            node.Diagnostics.Broadcasts.Unconfirmed(behind.Member);
        }
    }

    /// <summary>Without a relay, no other member repairs this node's broadcasts, so a stalled member counts too.</summary>
    private bool IsFlushed(TimeSpan began, long ownEnd) => (outbox.Oldest is null || outbox.Oldest.Added > began)
        && (node.Options.MessageRelay is not null || feeds.Own.TrueForAll(feed => feed.Complete >= ownEnd));

    /// <returns>The feed that the answer belongs to.</returns>
    private Feed? TryAccept(List<Feed> candidates, in OfferAnswer answer)
    {
        TimeSpan now = outbox.Now;
        foreach (Feed feed in candidates)
        {
            if (feed.TryAccept(answer, now))
            {
                return feed;
            }
        }

        return null;
    }

    /// <summary>Collects what is due in <see cref="_outgoing"/>.</summary>
    /// <returns>When to look again.</returns>
    private TimeSpan Plan(out TimeSpan? longestWait)
    {
        lock (outbox.Gate)
        {
            TimeSpan now = outbox.Now;
            outbox.Trim();
            feeds.Update(now);

            // Suspicions and the end of the retention give no signal.
            bool keeps = outbox.Own.Start < outbox.Own.End || outbox.Relayed.Start < outbox.Relayed.End;
            TimeSpan due = keeps || outbox.Count > 0 ? now + node.Options.ProbeTimeout : TimeSpan.MaxValue;
            foreach (Feed feed in feeds.Own)
            {
                feed.SetBacklogAside(now);
            }

            Plan(feeds.Own, outbox.Own, now, ref due);
            due = TimeSpan.FromTicks(Math.Min(due.Ticks, outbox.Backpressure.MoveWindow(feeds.Own, now).Ticks));
            Plan(feeds.Relayed, outbox.Relayed, now, ref due);
            if (keeps)
            {
                support.Ask(now, feeds.Settings, _outgoing);
            }

            if (_flush is { } flush && IsFlushed(flush.Began, flush.OwnEnd))
            {
                flush.Done.TrySetResult();
            }

            longestWait = now - outbox.Oldest?.Added;
            return due;
        }
    }

    private void Plan(List<Feed> receivers, BroadcastHistory history, TimeSpan now, ref TimeSpan due)
    {
        long confirmed = history.End;
        long offered = receivers.Count == 0 ? history.End : 0;
        history.Needed = long.MaxValue;
        history.Lacked = long.MaxValue;
        foreach (Feed feed in receivers)
        {
            Send(feed, feed.Member, now, ref due);
            if (feed.Backlog is { } backlog)
            {
                Send(backlog, feed.Member, now, ref due);
            }

            history.Needed = Math.Min(history.Needed, feed.FindNeeded(now) ?? long.MaxValue);
            history.Lacked = Math.Min(history.Lacked, feed.Complete);
            offered = Math.Max(offered, feed.Next);
            if (feed.IsStalled(now))
            {
                silent.Check(feed, now);
            }
            else
            {
                confirmed = Math.Min(confirmed, feed.Confirmed);
            }
        }

        EndPushes(history, Math.Min(confirmed, offered), hasReceivers: receivers.Count > 0);
        outbox.Expire(history);
        if (receivers.Count > 0 && !support.NeedsGossip())
        {
            outbox.EndGossipBefore(history, Math.Min(confirmed, offered));
        }
    }

    private void Send(Feed feed, Member receiver, TimeSpan now, ref TimeSpan due)
    {
        due = TimeSpan.FromTicks(Math.Min(due.Ticks, feed.Send(now, _messages).Ticks));
        if (_messages.Count > 0)
        {
            _outgoing.Add((receiver, _messages));
            _messages = [];
        }
    }

    /// <summary>Ends the pushes before a position. This node's own broadcast must have reached a member, or is left to gossip.</summary>
    private void EndPushes(BroadcastHistory history, long end, bool hasReceivers)
    {
        LinkedListNode<KeptBroadcast>? next = history.Pushing.First;
        while (next?.Value is { } broadcast && broadcast.Position < end)
        {
            next = next.Next;
            if (broadcast.IsConfirmed || broadcast.Source is not null)
            {
                outbox.EndPush(broadcast);
            }
            else if (!hasReceivers && !ExpectsMembers())
            {
                outbox.Gossip(broadcast);
                outbox.EndPush(broadcast);
            }
        }
    }

    private void Report(TimeSpan? longestWait)
    {
        node.Diagnostics.Broadcasts.Dropped(outbox.TakeDropped());
        ReportUnconfirmed(hasShutDown: false);
        if (outbox.Backpressure.AwaitedMember is { } behind)
        {
            TimeSpan now = outbox.Now;
            _backpressureSpell.Add(now, now);
            node.Diagnostics.Broadcasts.WaitForCatchUp(behind, _backpressureSpell.Duration);
        }

        // Gossip takes some rounds, and without it some probes, even if nothing else waits.
        GossipOptions options = node.Options;
        TimeSpan round = options.GossipInterval > TimeSpan.Zero ? options.GossipInterval : options.ProbeInterval;
        if (longestWait > TimeoutsOfBacklog * options.ProbeTimeout && longestWait > 4 * options.RetransmitMultiplier * round)
        {
            node.Diagnostics.Broadcasts.Backlog(outbox.Count, longestWait.Value);
        }
    }
}
