using Microsoft.Extensions.Logging;

namespace Gossip.Transports.Tls;

/// <summary>The log messages of the TLS transport.</summary>
internal static partial class TlsLog
{
    [LoggerMessage(EventId = 520, Message = "TLS connection {Direction} {Peer} failed: {Reason} ({Untold} more like this since the last line)")]
    public static partial void HandshakeFailed(ILogger logger, LogLevel level, string direction, string peer, string reason, long untold);

    [LoggerMessage(EventId = 521, Level = LogLevel.Warning, Message = "Keeping what was read before: {Fault}")]
    public static partial void FileUnusable(ILogger logger, string fault);

    [LoggerMessage(EventId = 522, Level = LogLevel.Warning, Message = "Revocation list {Path} was due for renewal on {Due:u}; still using it")]
    public static partial void ListOutdated(ILogger logger, string path, DateTimeOffset due);

    [LoggerMessage(EventId = 523, Level = LogLevel.Debug, Message = "Opened a lasting connection for packets {Direction} {Peer} ({Name})")]
    public static partial void LinkOpened(ILogger logger, string direction, System.Net.IPEndPoint peer, string name);

    [LoggerMessage(EventId = 524, Level = LogLevel.Debug, Message = "The connection for packets with {Peer} ({Name}) ended: {Reason}")]
    public static partial void LinkEnded(ILogger logger, System.Net.IPEndPoint peer, string name, string reason);

    [LoggerMessage(EventId = 525, Level = LogLevel.Error, Message = "Connection failed unexpectedly ({Untold} more since the last line)")]
    public static partial void Unexpected(ILogger logger, Exception exception, long untold);

    [LoggerMessage(
        EventId = 526, Level = LogLevel.Warning,
        Message = "This node's TLS certificate is valid only until {End:u}. Renew it: the other nodes refuse an expired certificate")]
    public static partial void CertificateEnds(ILogger logger, DateTimeOffset end);

    [LoggerMessage(EventId = 527, Level = LogLevel.Debug, Message = "Cannot check when the certificate expires: {Reason}")]
    public static partial void CertificateNotChecked(ILogger logger, string reason);
}
