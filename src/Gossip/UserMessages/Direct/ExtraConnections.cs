namespace Gossip.UserMessages.Direct;

/// <summary>
/// A node-wide budget of outgoing connections for reliable messages. Each <see cref="ConnectionLimiter"/> may always have
/// <see cref="ConcurrencyLimit.Least"/> connections, and takes any beyond those from this budget.
/// </summary>
internal sealed class ExtraConnections
{
    /// <summary>
    /// The maximum number of connections, over all destinations together, beyond the 16 that each limiter may always open. It is a quarter
    /// of the 1,024 file descriptors to which many processes are limited.
    /// </summary>
    public const int Most = 256;

    public int Taken { get; set; }

    public bool IsUsedUp => Taken >= Most;
}
