namespace Gossip.UserMessages.Direct;

/// <summary>
/// The rule for the number of places of a <see cref="SendLane"/>. It widens while calls wait and messages get no slower, which is until
/// the line or the receiver is busy. TCP Vegas judges a path in the same way. Has no I/O or clock.
/// </summary>
/// <param name="longest">A message that takes longer never widens the lane, because more of them would come near their timeouts.</param>
internal sealed class LaneWidth(TimeSpan longest)
{
    /// <summary>At first, after a failure, and towards a receiver with unknown limits. By default, it serves 128 times as many.</summary>
    public const int Least = 16;

    /// <summary>A single lane can use all connections that the node has for widening.</summary>
    public const int Most = Least + ExtraConnections.Most;

    /// <summary>A wider lane has at most this many bytes in flight. They fill 200 Mbit/s at 80 ms, and take 3.4 s at 5 Mbit/s.</summary>
    public const int MostBytes = 2 << 20;

    /// <summary>memberlist has no limit of its own. Ten such senders stay below the default limit of this library.</summary>
    public const int MostOfMemberlist = 192;

    /// <summary>A message that takes this many times as long as the fastest of its size shows that the line is full.</summary>
    private const double Full = 1.2;

    /// <summary>At this many times, the lane itself causes a needless queue.</summary>
    private const double Queued = 1.5;

    /// <summary>Quicker messages wait for processors, not for the line. Widening by their times would only churn connections.</summary>
    private static readonly TimeSpan s_distant = TimeSpan.FromMilliseconds(5);

    /// <summary>By the logarithm of the length. A new connection costs a handshake and a slow start, so it is judged separately.</summary>
    private readonly Dictionary<(int Size, ConnectionUse Use), TimeSpan> _fastest = [];

    /// <summary>The places of the messages in a row that were slow although the lane was at its narrowest.</summary>
    private int _slowWhileNarrow;

    public int Places { get; private set; } = Least;

    /// <summary>Takes note of a message that was accepted over a connection.</summary>
    /// <param name="length">Its length.</param>
    /// <param name="transfer">What its connection has shown.</param>
    /// <param name="isInDemand">Whether further calls wait for places.</param>
    public void Accepted(int length, Transfer transfer, bool isInDemand)
    {
        (TimeSpan took, ConnectionUse use, int allowed) = transfer;
        int places = Places;
        if (took > longest)
        {
            places -= SendLane.PlacesOf(length);
        }
        else if (use != ConnectionUse.First)
        {
            places += Judge(length, transfer, isInDemand) * SendLane.PlacesOf(length);
        }

        Places = Math.Clamp(places, Least, Math.Clamp(allowed, Least, Most));
    }

    public void Failed() => Places = Least;

    /// <returns>1 if the lane should widen, -1 if it should narrow, and otherwise 0.</returns>
    private int Judge(int length, Transfer transfer, bool isInDemand)
    {
        TimeSpan took = transfer.Took;
        (int, ConnectionUse) kind = (int.Log2(length), transfer.Use);
        TimeSpan fastest = _fastest.GetValueOrDefault(kind, took);
        bool hasQueued = took > Queued * fastest;
        _slowWhileNarrow = hasQueued && Places == Least ? _slowWhileNarrow + SendLane.PlacesOf(length) : 0;

        // These are more than can have begun in a wider lane, so the path itself has become slower.
        bool hasPathChanged = _slowWhileNarrow > 2 * Least;
        if (took <= fastest || hasPathChanged)
        {
            _fastest[kind] = took;
        }

        if (hasQueued)
        {
            return -1;
        }

        bool hasRoom = took >= s_distant && took <= Full * fastest;
        return isInDemand && hasRoom ? 1 : 0;
    }
}

/// <summary>A message that was accepted over a connection.</summary>
/// <param name="Took">The time from its turn until then.</param>
/// <param name="Use">Its place on the connection.</param>
/// <param name="Allowed">The places that the receiver allows.</param>
internal readonly record struct Transfer(TimeSpan Took, ConnectionUse Use, int Allowed);

/// <summary>The place of a message on its connection.</summary>
internal enum ConnectionUse
{
    /// <summary>The connection was opened for it, and was not offered for another.</summary>
    Only,

    /// <summary>It has paid for the handshake and the slow start. The later ones say more about the line.</summary>
    First,
    Later,
}
