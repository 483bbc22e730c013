using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Synchronization;

/// <summary>
/// Decides when a push/pull is due. A periodic one comes after each <see cref="GossipOptions.PushPullInterval"/>, less often in a large
/// cluster. An extra one comes when a partner is requested, or while another node has this node's name. Times are timestamps.
/// </summary>
internal sealed class PushPullSchedule
{
    /// <summary>
    /// Extra exchanges follow each other at most this many times faster: after a second, with the 30 s of a local network.
    /// </summary>
    private const int ExtrasPerInterval = 30;

    /// <summary>
    /// The most exchanges in a row that claim this node's name. If one node replaces the other, the old one is soon gone.
    /// </summary>
    private const int MostClaims = 120;

    private readonly GossipOptions _options;
    private readonly long _started;

    /// <summary>The part of an interval before the first periodic exchange, until that has happened.</summary>
    private double? _firstShare;
    private long _nextPeriodic;
    private long _earliestExtra;
    private NodeAddress? _requested;
    private int _claims;

    /// <param name="options">The settings of the node.</param>
    /// <param name="started">When the node started.</param>
    /// <param name="firstShare">A random number below 1, so that nodes that start together do not all ask at the same moment.</param>
    public PushPullSchedule(GossipOptions options, long started, double firstShare)
    {
        _options = options;
        _started = started;
        _firstShare = firstShare;
        _nextPeriodic = After(started, options.PushPullInterval * firstShare);
        _earliestExtra = started;
    }

    /// <summary>When the next periodic exchange is due. Unlike an extra one, it never waits for the budget.</summary>
    public long NextPeriodic => _nextPeriodic;

    /// <summary>Returns when the next exchange is due.</summary>
    /// <param name="claimsName">Whether this node wants to tell the others that the name is its own.</param>
    public long NextDue(bool claimsName)
    {
        bool mayClaim = claimsName && _claims < MostClaims;
        bool wantsExtra = _requested is not null || mayClaim;
        return wantsExtra ? Math.Min(_nextPeriodic, _earliestExtra) : _nextPeriodic;
    }

    /// <summary>Asks for an extra exchange with a member, in place of an earlier request that still waits.</summary>
    public void Request(NodeAddress partner) => _requested = partner;

    /// <summary>Returns the partner of the exchange that is due; <see langword="null"/> if any member will do.</summary>
    public NodeAddress? TakeRequested()
    {
        NodeAddress? partner = _requested;
        _requested = null;
        return partner;
    }

    /// <summary>Fits the first periodic exchange to the size of the cluster. The node was alone when its time was drawn.</summary>
    public void Resize(int members)
    {
        if (_firstShare is { } share && _options.Rules.RepairViews)
        {
            _nextPeriodic = After(_started, IntervalFor(members) * share);
        }
    }

    /// <summary>Notes the end of an exchange, whether or not it has succeeded. An extra one does not move the periodic one.</summary>
    public void Exchanged(long began, long ended, int members, bool hasNamesake)
    {
        _claims = hasNamesake ? _claims + 1 : 0;
        _earliestExtra = After(ended, _options.PushPullInterval / ExtrasPerInterval);
        if (began >= _nextPeriodic)
        {
            _nextPeriodic = After(ended, IntervalFor(members));
            _firstShare = null;
        }
    }

    private TimeSpan IntervalFor(int members) => ClusterScale.PushPullInterval(_options.PushPullInterval, members);

    private long After(long timestamp, TimeSpan wait) => _options.TimeProvider.After(timestamp, wait);
}
