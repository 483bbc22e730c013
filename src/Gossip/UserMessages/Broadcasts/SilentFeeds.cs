using Gossip.Members;
using Gossip.Pings;
using Gossip.Scheduling;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Finds members that answer pings but no offers, and leaves them to gossip. After a quick downgrade, an earlier version can have the
/// name, the address and the incarnation with which its predecessor announced that it answers.
/// </summary>
internal sealed class SilentFeeds(NodeContext node, Outbox outbox, Feeds feeds, OfferSupport support, Pinger pinger, Errands errands)
{
    private readonly HashSet<Feed> _checked = [];

    /// <summary>Long enough for several offers.</summary>
    private TimeSpan Wait => 3 * node.Options.ProbeTimeout;

    public void Check(Feed feed, TimeSpan now)
    {
        if (now - feed.SilentSince > Wait && feed.Member.State == MemberState.Alive && _checked.Add(feed))
        {
            errands.Start("checking a member that confirms no broadcasts", stopping => CheckAsync(feed, stopping));
        }
    }

    private async Task CheckAsync(Feed feed, CancellationToken cancellationToken)
    {
        try
        {
            TimeSpan? since = feed.SilentSince;
            Member? member = node.Table.Find(feed.Member.ListedAddress);
            bool answers = member is not null && await pinger.AnswersAsync(member, thoroughly: false, cancellationToken);
            await node.Time.DelayAsync(Wait, cancellationToken);
            if (answers && since is not null && feed.SilentSince == since && feeds.Own.Concat(feeds.Relayed).Contains(feed))
            {
                lock (outbox.Gate)
                {
                    support.Doubt(member!);
                    outbox.GossipFrom(feed.History, feed.Complete);
                }

                outbox.Changed.Set();
            }
        }
        finally
        {
            _checked.Remove(feed);
        }
    }
}
