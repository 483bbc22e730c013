namespace Gossip.TestSupport;

/// <summary>
/// Judges the reads of one key with concurrent writers. A read must not show a write that had returned before another began, if that other had returned
/// before the read began. Writes are numbered as they begin, and 0 is the missing entry. Can be called from any thread.
/// </summary>
internal sealed class RegularRegister
{
    private readonly Lock _gate = new();

    /// <summary>For each write, the last one that began before it returned. A write that has failed may arrive at any time.</summary>
    private readonly List<int> _overlapsUpTo = [0];
    private volatile int _latest;

    /// <summary>The highest write that has returned.</summary>
    public int Latest => _latest;

    public int BeginWrite()
    {
        lock (_gate)
        {
            _overlapsUpTo.Add(int.MaxValue);
            return _overlapsUpTo.Count - 1;
        }
    }

    public void EndWrite(int value)
    {
        lock (_gate)
        {
            (_overlapsUpTo[value], _latest) = (_overlapsUpTo.Count - 1, Math.Max(_latest, value));
        }
    }

    /// <param name="value">What was read.</param>
    /// <param name="latest">The <see cref="Latest"/> when the read began.</param>
    public bool Allows(int value, int latest)
    {
        lock (_gate)
        {
            return value < _overlapsUpTo.Count && _overlapsUpTo[value] >= latest;
        }
    }
}
