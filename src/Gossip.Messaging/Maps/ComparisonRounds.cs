namespace Gossip.Messaging.Maps;

/// <summary>
/// Detects when an anti-entropy comparison with one peer is complete, by counting its round trips. In the first, this member sends
/// timestamps and entries. In the second, it sends the entries that the peer has asked for in return. Large buckets add a round before
/// those, for the hashes of their slices. A round is over when the send queue has run empty, and the peer has acknowledged all bytes sent
/// until then.
/// </summary>
internal sealed class ComparisonRounds
{
    private const long NotSet = -1;

    private int _roundsLeft;
    private long _roundEndBytes = NotSet;

    public bool AreRunning => _roundsLeft > 0;

    /// <summary>
    /// The sequence number of the latest local change of the map when the comparison began. Once the comparison is complete, the peer has
    /// all changes up to this one. Later changes, such as entries from other members, are not covered.
    /// </summary>
    public long LastChangeAtStart { get; private set; }

    public void Start(long lastChange, bool hasSlices)
    {
        LastChangeAtStart = lastChange;
        _roundsLeft = hasSlices ? 3 : 2;
        _roundEndBytes = NotSet;
    }

    public void Abandon() => _roundsLeft = 0;

    /// <summary>
    /// Ends each round whose bytes the peer has acknowledged. Returns <see langword="true"/> if this call has ended the last round, which
    /// completes the comparison.
    /// </summary>
    /// <param name="isIdle">Whether nothing waits to be sent.</param>
    /// <param name="sentBytes">The total number of bytes that were sent to the peer.</param>
    /// <param name="handledBytes">How many of those bytes the peer has acknowledged.</param>
    public bool Advance(bool isIdle, long sentBytes, long handledBytes)
    {
        while (_roundsLeft > 0)
        {
            if (_roundEndBytes == NotSet && isIdle)
            {
                _roundEndBytes = sentBytes;
            }

            if (_roundEndBytes == NotSet || handledBytes < _roundEndBytes)
            {
                return false;
            }

            _roundEndBytes = NotSet;
            _roundsLeft--;
            if (_roundsLeft == 0)
            {
                return true;
            }
        }

        return false;
    }
}
