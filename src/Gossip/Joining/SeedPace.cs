namespace Gossip.Joining;

/// <summary>
/// How often the quick search tries one seed. A service address, or a node that has left and still runs, answers every time and never
/// brings a member, so each such exchange doubles the wait. The wait is counted in looks, which are rarer in a large cluster.
/// </summary>
internal sealed class SeedPace
{
    /// <summary>In looks; more than one search has.</summary>
    private const int LongestWait = 1024;

    private long _reason;
    private int _wait = 1;
    private int _looksToSkip;

    /// <summary>Counts a look, and returns whether it tries the seed.</summary>
    /// <param name="reason">The timestamp of the latest reason to search. A new one ends the wait.</param>
    public bool TakeTurn(long reason)
    {
        if (reason != _reason)
        {
            _reason = reason;
            _wait = 1;
            _looksToSkip = 0;
        }

        bool isDue = _looksToSkip == 0;
        _looksToSkip = Math.Max(0, _looksToSkip - 1);
        return isDue;
    }

    /// <summary>Notes a completed exchange that has brought no new member. Exchanges that end within one wait count once.</summary>
    public void NoteNoNewMember()
    {
        if (_looksToSkip == 0)
        {
            _wait = Math.Min(2 * _wait, LongestWait);
            _looksToSkip = _wait - 1;
        }
    }
}
