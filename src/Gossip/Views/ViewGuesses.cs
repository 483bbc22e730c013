using Gossip.Scheduling;

namespace Gossip.Views;

/// <summary>
/// Guesses whether the view of a node differs that cannot say so: memberlist, and versions before 0.5, send no digest. The only repair is
/// an exchange of the whole state, so the guesses are paced (protocol section 10).
/// </summary>
internal sealed class ViewGuesses(GossipOptions options)
{
    /// <summary>In this many probe intervals, every member is almost certain to probe or be probed.</summary>
    private const int IntervalsUnsettled = 5;

    /// <summary>The number of streams that may follow each other on a guess.</summary>
    private const int Burst = 10;

    /// <summary>
    /// In stream timeouts: the time for each further such stream. On a local network, that is the interval of push/pulls.
    /// </summary>
    private const int TimeoutsPerGuess = 3;

    private readonly Pace _streams = new(options.TimeProvider, TimeoutsPerGuess * options.StreamTimeout, Burst);

    /// <summary>The nodes with which the whole state has been exchanged since the latest change. That state can have megabytes.</summary>
    private readonly HashSet<NodeAddress> _settled = [];

    private long _unsettledUntil = long.MinValue;

    /// <summary>Whether the view of a node that sends no digest probably differs.</summary>
    public bool IsUnsettled => Time.GetTimestamp() < _unsettledUntil;

    private TimeProvider Time => options.TimeProvider;

    /// <summary>Notes a change that gossip alone is likely to leave unknown to some nodes.</summary>
    public void Unsettle()
    {
        options.Strand.AssertCurrent();
        _unsettledUntil = Time.After(Time.GetTimestamp(), IntervalsUnsettled * options.ProbeInterval);
        _settled.Clear();
    }

    /// <summary>Whether to exchange the whole state with a node that sends no digest.</summary>
    public bool NeedsExchange(NodeAddress partner) => IsUnsettled && !_settled.Contains(partner);

    /// <summary>
    /// Counts a stream to a node that cannot tell whether news is lost: one without a digest, or one of 0.5 while news flows.
    /// </summary>
    /// <returns>Whether to open it.</returns>
    public bool TryGuess()
    {
        options.Strand.AssertCurrent();
        return _streams.TryTake();
    }

    /// <summary>Notes an exchange of the whole state during which this node's view has not changed.</summary>
    public void Settle(NodeAddress partner)
    {
        options.Strand.AssertCurrent();
        if (IsUnsettled)
        {
            _settled.Add(partner);
        }
    }
}
