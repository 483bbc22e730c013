using Gossip.Transports;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Divides a part of this node's connections and memory among the lanes that lately sent it messages. Each acknowledgement tells a sender
/// its share, as TCP's do, because a connection beyond the limits is reset, and its message fails. Only for the loops of the node.
/// </summary>
internal sealed class StreamShares(GossipOptions options)
{
    /// <summary>
    /// The places for all lanes together: what a single address without a member may take of the connections and of the handshakes, and the
    /// memory for messages that arrive. The other connections are for new senders, and for everything else.
    /// </summary>
    private readonly int _places = (int)Math.Min(
        Math.Min(Math.Min(options.Limits.MaximumStreams, HandshakesOf(options)) / 4, options.Limits.MaximumStreamsOfOneSource / 2),
        options.Limits.MaximumStreamMemory / 2 / SendLane.BytesOfPlace);

    /// <summary>When each lane was last heard of. With more lanes than places, none gets a share, so further ones need no entry.</summary>
    private readonly Dictionary<(uint Sender, bool IsLong), long> _lanes = [];
    private long _swept = options.TimeProvider.GetTimestamp();

    /// <summary>Returns the places that the sender of a message may use for messages like it.</summary>
    /// <param name="sender">The hash of its name.</param>
    /// <param name="length">The length of the message.</param>
    public uint Grant(uint sender, int length)
    {
        options.Strand.AssertCurrent();
        long now = options.TimeProvider.GetTimestamp();
        if (IsOld(_swept, now))
        {
            Sweep(now);
        }

        (uint, bool) lane = (sender, SendLane.IsLong(length));
        if (_lanes.Count <= _places || _lanes.ContainsKey(lane))
        {
            _lanes[lane] = now;
        }

        return (uint)(_places / _lanes.Count);
    }

    private static int HandshakesOf(GossipOptions options) => (options.Transport as ICertifiedTransport)?.MaximumHandshakes ?? int.MaxValue;

    private void Sweep(long now)
    {
        _swept = now;
        foreach (((uint, bool) lane, long heard) in _lanes)
        {
            if (IsOld(heard, now))
            {
                _lanes.Remove(lane);
            }
        }
    }

    private bool IsOld(long timestamp, long now) => options.TimeProvider.GetElapsedTime(timestamp, now) >= options.StreamTimeout;
}
