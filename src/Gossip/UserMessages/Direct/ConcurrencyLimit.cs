namespace Gossip.UserMessages.Direct;

/// <summary>
/// Adapts how many reliable messages may be in flight to one destination: the number of slots of a <see cref="ConnectionLimiter"/>. The
/// limit grows while calls wait and messages get no slower, which is until the network or the receiver is busy, and shrinks when they get
/// slower or fail. TCP Vegas judges a path in the same way. Has no I/O or clock.
/// </summary>
/// <param name="longest">A message that takes longer lowers the limit, because more of them would come near their timeouts.</param>
internal sealed class ConcurrencyLimit(TimeSpan longest)
{
    /// <summary>
    /// The lowest concurrency limit, in slots (a short message in flight takes one). It applies at first, after a failure, and towards a
    /// receiver whose limits are unknown. By default, a receiver serves 128 times as many connections.
    /// </summary>
    public const int Least = 16;

    /// <summary>
    /// The highest concurrency limit for one destination, in slots: the minimum plus the node's whole budget of extra connections.
    /// </summary>
    public const int Most = Least + ExtraConnections.Most;

    /// <summary>
    /// The most payload bytes that a limiter may have in flight when it goes beyond its minimum of slots. They fill 200 Mbit/s at 80 ms,
    /// and take 3.4 s at 5 Mbit/s.
    /// </summary>
    public const int MostBytes = 2 << 20;

    /// <summary>
    /// The highest concurrency limit towards a memberlist node, in slots, since memberlist has no limit of its own to tell. Ten senders at
    /// this limit stay below this library's default limit of inbound streams.
    /// </summary>
    public const int MostOfMemberlist = 192;

    /// <summary>
    /// The concurrency limit stops growing when a message takes more than this many times as long as the fastest of its size, because the
    /// network path is then full.
    /// </summary>
    private const double SaturatedRatio = 1.2;

    /// <summary>
    /// The concurrency limit shrinks when a message takes more than this many times as long as the fastest of its size, because this node's
    /// own messages then cause a needless queue.
    /// </summary>
    private const double QueueingRatio = 1.5;

    /// <summary>
    /// A message must take at least this long to raise the concurrency limit. Quicker ones wait for processors, not for the network, so
    /// more concurrency would only churn connections.
    /// </summary>
    private static readonly TimeSpan s_shortestNetworkTime = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The shortest transfer time seen, as the baseline for judging delay, by the message's size class (log2 of its length) and use of its
    /// connection. A new connection costs a handshake and a slow start, so it is judged separately.
    /// </summary>
    private readonly Dictionary<(int Size, ConnectionUse Use), TimeSpan> _fastest = [];

    /// <summary>
    /// Counts, in slots, the consecutive messages that were slow although the concurrency limit was at its minimum. A high count means that
    /// the path itself has become slower, and resets the baseline time.
    /// </summary>
    private int _slowAtMinimum;

    public int Slots { get; private set; } = Least;

    /// <summary>
    /// Raises, lowers or keeps the concurrency limit after a message was accepted over a connection, by how long it took. The limit stays
    /// within what the receiver allows, but never falls below the minimum.
    /// </summary>
    /// <param name="length">Its length.</param>
    /// <param name="transfer">How long it took, and what the receiver allows.</param>
    /// <param name="isInDemand">Whether further calls wait for slots.</param>
    public void Accepted(int length, TransferSample transfer, bool isInDemand)
    {
        (TimeSpan took, ConnectionUse use, int allowed) = transfer;
        int slots = Slots;
        if (took > longest)
        {
            slots -= ConnectionLimiter.SlotsOf(length);
        }
        else if (use != ConnectionUse.First)
        {
            slots += Judge(length, transfer, isInDemand) * ConnectionLimiter.SlotsOf(length);
        }

        Slots = Math.Clamp(slots, Least, Math.Clamp(allowed, Least, Most));
    }

    public void Failed() => Slots = Least;

    /// <returns>1 if the limit should grow, -1 if it should shrink, and otherwise 0.</returns>
    private int Judge(int length, TransferSample transfer, bool isInDemand)
    {
        TimeSpan took = transfer.Took;
        (int, ConnectionUse) kind = (int.Log2(length), transfer.Use);
        TimeSpan fastest = _fastest.GetValueOrDefault(kind, took);
        bool hasQueued = took > QueueingRatio * fastest;
        _slowAtMinimum = hasQueued && Slots == Least ? _slowAtMinimum + ConnectionLimiter.SlotsOf(length) : 0;

        // These are more than can have begun under a higher limit, so the path itself has become slower.
        bool hasPathChanged = _slowAtMinimum > 2 * Least;
        if (took <= fastest || hasPathChanged)
        {
            _fastest[kind] = took;
        }

        if (hasQueued)
        {
            return -1;
        }

        bool hasRoom = took >= s_shortestNetworkTime && took <= SaturatedRatio * fastest;
        return isInDemand && hasRoom ? 1 : 0;
    }
}

/// <summary>
/// The measurements from one reliable message that was accepted over a connection, by which the concurrency limit is adapted.
/// </summary>
/// <param name="Took">The time from the start of sending until it was accepted.</param>
/// <param name="Use">Whether it was the only, the first or a later message on the connection.</param>
/// <param name="Allowed">The highest concurrency limit that the receiver allows, in slots.</param>
internal readonly record struct TransferSample(TimeSpan Took, ConnectionUse Use, int Allowed);

/// <summary>
/// Whether a message was the only one, the first of several, or a later one on its connection. Their transfer times are not comparable.
/// </summary>
internal enum ConnectionUse
{
    /// <summary>The connection was opened for this message, and the receiver did not keep it open for another.</summary>
    Only,

    /// <summary>
    /// The connection was opened for this message, and stays open for more. Its time includes the handshake and the slow start, so the
    /// later messages say more about the network.
    /// </summary>
    First,

    /// <summary>The message reused a connection that an earlier message had opened.</summary>
    Later,
}
