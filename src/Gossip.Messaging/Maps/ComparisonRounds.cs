namespace Gossip.Messaging.Maps;

/// <summary>
/// Finds the end of a comparison with one linked member. It has two rounds: stamps and entries go out, then the entries that the member
/// asks for in return. The hashes of slices take one more round before those. A round is over when everything that was sent up to a mark
/// has been handled.
/// </summary>
internal sealed class ComparisonRounds
{
    private const long NoMark = -1;

    private int _left;
    private long _mark = NoMark;

    public bool AreRunning => _left > 0;

    /// <summary>The last change before the comparison. What has come from other members since is not part of it.</summary>
    public long Compared { get; private set; }

    public void Start(long lastChange, bool hasSlices)
    {
        Compared = lastChange;
        _left = hasSlices ? 3 : 2;
        _mark = NoMark;
    }

    public void Abandon() => _left = 0;

    /// <summary>Ends the rounds that are over, and returns whether the last was among them.</summary>
    /// <param name="isIdle">Whether nothing waits to be sent.</param>
    /// <param name="sentBytes">All that was sent to the member.</param>
    /// <param name="handledBytes">What the member has handled of that.</param>
    public bool Advance(bool isIdle, long sentBytes, long handledBytes)
    {
        while (_left > 0)
        {
            if (_mark == NoMark && isIdle)
            {
                _mark = sentBytes;
            }

            if (_mark == NoMark || handledBytes < _mark)
            {
                return false;
            }

            _mark = NoMark;
            _left--;
            if (_left == 0)
            {
                return true;
            }
        }

        return false;
    }
}
