using System.Buffers;
using System.Text;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Dissemination;

/// <summary>
/// The summaries of views, which take the place of gossip about many new members: when this node tells its own, and which members have said that
/// they know more (protocol section 10).
/// </summary>
internal sealed class ViewHints(NodeContext node)
{
    /// <summary>For this many of the longest steps, all packets carry the summary. A node that was not told hears of it with its next probe.</summary>
    private const int StepsOfTelling = 30;

    /// <summary>The maximum number of summaries that wait. The next packets bring others.</summary>
    private const int MostWaiting = 16;

    /// <summary>While nodes go on joining through this one, it tells its view after this many steps.</summary>
    private const int StepsOfSource = 10;

    /// <summary>
    /// Any other node waits this many steps for such a summary, before it tells its own view. If a source has promised one, the steps are the longest:
    /// that view may have grown far beyond this one.
    /// </summary>
    private const int StepsOfOthers = 30;

    private readonly List<(string Node, ViewSummary View)> _ahead = [];
    private readonly NewcomerRate _rate = new(node.Options);
    private ViewSummary _told;
    private long _toldUntil = long.MinValue;
    private string? _promisedBy;
    private TimeSpan _lag;
    private long? _firstWithheld;
    private long? _promiseEnded;
    private (long First, long Last)? _brought;

    /// <summary>Set when there is a member to ask, or <see cref="Due"/> is earlier.</summary>
    public Signal Changed { get; } = new();

    /// <summary>Grows with the view, as the cost of comparing it does: on a local network, from 0.1 s for 100 members to 1 s for 1,000 and more.</summary>
    public TimeSpan Step => LongestStep * Math.Clamp(node.Table.LiveCount, 100, 1000) / 1000;

    /// <summary>Whether this node is getting what it lacks. Like a node that is about to, it then gossips no new member: others know them.</summary>
    public bool IsAsking { get; set; }

    /// <summary>When this node last told its view.</summary>
    public long ToldAt { get; private set; }

    /// <summary>Whether this node knows members that it has neither gossiped nor seen in a summary. More of them may be on their way.</summary>
    public bool IsUnsettled => _firstWithheld is not null || IsAsking;

    /// <summary>Whether this node has brought members into the cluster, and is about to tell of them.</summary>
    public bool IsSource => _brought is not null;

    /// <summary>
    /// When to tell the view. Each time, all members ask for what they lack. So a source waits until no member has come for a step, and others
    /// leave it to the source. A node that got the whole view with its join has nothing to ask for, and passes the summary on at once.
    /// </summary>
    public long Due => _brought is var (first, last) ? Math.Min(node.Time.After(last, Step + _lag), node.Time.After(first, StepsOfSource * (Step + _lag)))
        : _promiseEnded is { } ended ? ended
        : _firstWithheld is { } withheld ? node.Time.After(withheld, StepsOfOthers * (_promisedBy is null ? Step : LongestStep))
        : long.MaxValue;

    private TimeSpan LongestStep => node.Options.StreamTimeout / 10;

    /// <inheritdoc cref="IMembershipEffects.GossipsNewcomer"/>
    public bool GossipsNewcomer(int together)
    {
        if (!node.Options.Rules.FollowUpJoins || (together <= NewcomerRate.Few && _rate.Add() && _ahead.Count == 0 && !IsAsking))
        {
            return true;
        }

        if (_firstWithheld is null)
        {
            _firstWithheld = node.Time.GetTimestamp();
            Changed.Set();
        }

        return false;
    }

    /// <inheritdoc cref="IMembershipEffects.MetAnotherCluster"/>
    public void MetAnotherCluster()
    {
        if (_firstWithheld is not null)
        {
            long now = node.Time.GetTimestamp();
            _brought = (_brought?.First ?? now, now);
            Changed.Set();
        }
    }

    /// <summary>Notes how long the answer to a join has taken. More joins wait at a source that is slow, and a summary would delay them further.</summary>
    public void AnsweredJoin(TimeSpan duration)
    {
        _lag = duration < 2 * LongestStep ? duration : 2 * LongestStep;
        _brought = _brought is var (first, _) ? (first, node.Time.GetTimestamp()) : null;
    }

    /// <summary>Notes that the seed of this node will tell the cluster of it, and of others that join.</summary>
    public void Promised(string seed) => _promisedBy = seed;

    /// <summary>Notes that a member has left or failed. If it had promised a summary, this node tells its own instead.</summary>
    public void Departed(string name)
    {
        if (name == _promisedBy)
        {
            EndPromise();
        }
    }

    /// <summary>Lets the next packets carry a summary of the present view.</summary>
    public void Tell()
    {
        (_told, ToldAt) = (node.Table.Summary, node.Time.GetTimestamp());
        _toldUntil = node.Time.After(ToldAt, StepsOfTelling * LongestStep);
        (_firstWithheld, _brought, _promiseEnded, _promisedBy) = (null, null, null, null);
    }

    /// <summary>Adds the summary to a packet, if it fits and does not promise members that are gone.</summary>
    public void AddTo(PacketWriter packet, ArrayBufferWriter<byte> buffer)
    {
        if (packet.MessageCount > 0 && node.Time.GetTimestamp() < _toldUntil)
        {
            _told = node.Table.LiveCount <= _told.Count ? node.Table.Summary : _told;
            _told.Write(buffer, node.Local.Name);
            packet.TryAdd(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }
    }

    /// <returns>Whether the field of the ack was a summary.</returns>
    public bool TryHear(ReadOnlySpan<byte> field)
    {
        if (!ViewSummary.TryRead(field, out ViewSummary view, out ReadOnlySpan<byte> name))
        {
            return false;
        }

        if (view == node.Table.Summary && !IsSource)
        {
            if (_promisedBy is not null)
            {
                EndPromise();
            }

            _firstWithheld = null; // another member tells of the same view
        }
        else if (view.IsAheadOf(node.Table.Summary) && _ahead.Count < MostWaiting && node.Options.Rules.FollowUpJoins)
        {
            _ahead.Add((Encoding.UTF8.GetString(name), view));
            Changed.Set();
        }

        return true;
    }

    /// <summary>Returns the member that knows most, if that is still more than this node knows. A summary names a member, never an address.</summary>
    public Member? TakeMemberAhead()
    {
        Member? best = _ahead.Count == 0 ? null : _ahead
            .Where(hint => hint.View.IsAheadOf(node.Table.Summary))
            .OrderByDescending(hint => hint.View.Count)
            .Select(hint => node.Table.TryFind(hint.Node, out MemberRecord? record) ? record.Current : null)
            .FirstOrDefault(member => member is { IsLive: true } && !node.Local.IsHere(member));
        _ahead.Clear();
        return best;
    }

    private void EndPromise()
    {
        (_promisedBy, _promiseEnded) = (null, node.Time.GetTimestamp());
        Changed.Set();
    }
}
