using Gossip.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Gossip.Transports.Tls;

/// <summary>
/// Counts failures and logs them. Each kind is logged at most once per interval, with the number of failures that were not logged.
/// </summary>
internal sealed class TlsReports(ILogger logger, TlsMetrics metrics, TimeSpan interval, TimeProvider timeProvider)
{
    private readonly LineThrottle[] _handshakes = [.. Enum.GetValues<TlsFailure>().Select(_ => new LineThrottle(interval, timeProvider))];
    private readonly LineThrottle _unusable = new(interval, timeProvider);
    private readonly LineThrottle _outdated = new(interval, timeProvider);
    private readonly LineThrottle _unexpected = new(interval, timeProvider);

    public TlsMetrics Metrics => metrics;

    /// <summary>Reports a failed handshake.</summary>
    public void HandshakeFailed(bool outbound, string peer, TlsFailureException failure)
    {
        metrics.HandshakeFailed(outbound, failure.Failure);
        if (_handshakes[(int)failure.Failure].Allows(out long untold))
        {
            LogLevel level = failure.Failure.IsFault() ? LogLevel.Warning : LogLevel.Debug;
            TlsLog.HandshakeFailed(logger, level, outbound ? "to" : "from", peer, failure.Message, untold);
        }
    }

    /// <summary>Reports a changed file whose new content cannot be used.</summary>
    public void FileUnusable(string fault)
    {
        if (_unusable.Allows(out _))
        {
            TlsLog.FileUnusable(logger, fault);
        }
    }

    /// <summary>Reports a revocation list that is due for renewal.</summary>
    public void ListOutdated(string path, DateTimeOffset due)
    {
        if (_outdated.Allows(out _))
        {
            TlsLog.ListOutdated(logger, path, due);
        }
    }

    /// <summary>Reports an unexpected failure, which has ended one connection.</summary>
    public void Unexpected(Exception exception)
    {
        if (_unexpected.Allows(out long untold))
        {
            TlsLog.Unexpected(logger, exception, untold);
        }
    }
}
