using Gossip.Messaging.Links;


namespace Gossip.Messaging.Quorums;

/// <summary>
/// Tells the log and the health check why something shared is not served. A round trip or two of waiting is not worth telling.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="what">What is shared.</param>
internal sealed class WaitReport(QuorumLog log, string what)
{
    private volatile string? _reason;
    private long? _since;
    private bool _hasServed;
    private bool _isLogged;

    /// <summary>Why it has not been served for a while; <see langword="null"/> if it is. Can be read from any thread.</summary>
    public string? Reason => _reason;

    /// <summary>The <see cref="RunningClock.Awake"/> since which it is not served. Only for the caller of <see cref="Update"/>.</summary>
    public long? Since => _since;

    public void MayLackWrites(string reason) => log.MayLackWrites(what, reason);

    /// <summary>Called by one thread at a time, at least with each beat. The start of the messenger logs its own waits.</summary>
    public void Update(string? doubt, long awake)
    {
        if (doubt is null)
        {
            if (_isLogged)
            {
                log.Serves(what, Math.Round(TimeSpan.FromTicks(awake - _since!.Value).TotalSeconds, 1));
            }

            (_reason, _since, _hasServed, _isLogged) = (null, null, true, false);
        }
        else if (!_hasServed)
        {
            _reason = doubt;
        }
        else if (awake - (_since ??= awake) >= 2 * Contact.Beat)
        {
            _reason = doubt;
            if (!_isLogged)
            {
                _isLogged = true;
                log.Waits(what, doubt);
            }
        }
    }
}
