namespace Gossip.Messaging;

/// <summary>
/// The rule for the number of places of a <see cref="SendLane"/>. It widens while calls wait and messages get no slower, which is until
/// the line or the receiver is busy. TCP Vegas judges a path in the same way. Has no I/O or clock.
/// </summary>
/// <param name="longest">A message that takes longer never widens the lane, because more of them would come near their timeouts.</param>
internal sealed class LaneWidth(TimeSpan longest)
{
    /// <summary>At first, after a failure, and towards a receiver with unknown limits. By default, it serves 128 times as many.</summary>
    public const int Least = 16;

    /// <summary>For messages of 20 KB, this fills 300 Mbit/s at a round trip of 80 ms.</summary>
    public const int Most = 512;

    /// <summary>memberlist has no limit of its own. Ten such senders stay below the default limit of this library.</summary>
    public const int MostOfMemberlist = 192;

    /// <summary>A message that takes this many times as long as the fastest of its size shows that the line is full.</summary>
    private const double Full = 1.2;

    /// <summary>At this many times, the lane itself causes a needless queue.</summary>
    private const double Queued = 1.5;

    /// <summary>What the narrowest lane holds when its places are full.</summary>
    private const long LeastBytes = Least * SendLane.BytesOfPlace;

    /// <summary>By the logarithm of the length.</summary>
    private readonly Dictionary<int, TimeSpan> _fastest = [];

    /// <summary>The places of the messages in a row that were slow although the lane was at its narrowest.</summary>
    private int _slowWhileNarrow;

    public int Places { get; private set; } = Least;

    /// <summary>
    /// The bytes that a wider lane may have in flight: what the line has shown that it carries in time. The next messages may be longer
    /// than the earlier ones, or shrink less when they are compressed.
    /// </summary>
    public long Bytes { get; private set; } = LeastBytes;

    /// <summary>Takes note of the bytes that the line has delivered in the time that a message took.</summary>
    public void NoteRate(long wireBytes, TimeSpan took) =>
        Bytes = (long)Math.Clamp((double)wireBytes * longest.Ticks / Math.Max(1, took.Ticks), LeastBytes, int.MaxValue);

    /// <summary>Takes note of a message that was accepted over a connection.</summary>
    /// <param name="length">Its length.</param>
    /// <param name="took">The time since it got its turn.</param>
    /// <param name="isInDemand">Whether further calls wait for places.</param>
    /// <param name="allowed">The places that the receiver allows.</param>
    public void Accepted(int length, TimeSpan took, bool isInDemand, int allowed)
    {
        int size = int.Log2(length);
        TimeSpan fastest = _fastest.GetValueOrDefault(size, took);
        bool hasQueued = took > Queued * fastest;
        _slowWhileNarrow = hasQueued && Places == Least ? _slowWhileNarrow + SendLane.PlacesOf(length) : 0;

        // These are more than can have begun in a wider lane, so the path itself has become slower.
        bool hasPathChanged = _slowWhileNarrow > 2 * Least;
        if (took <= fastest || hasPathChanged)
        {
            _fastest[size] = took;
        }

        int places = Places;
        if (hasQueued || took > longest)
        {
            places -= SendLane.PlacesOf(length);
        }
        else if (isInDemand && took <= Full * fastest)
        {
            places += SendLane.PlacesOf(length);
        }

        Places = Math.Clamp(places, Least, Math.Clamp(allowed, Least, Most));
    }

    /// <summary>
    /// Returns the time from the start of a message to that of the next. Messages that start together would use the line together, and
    /// leave it idle during their handshakes.
    /// </summary>
    public TimeSpan GapAfter(int length) =>
        Places == Least ? TimeSpan.Zero : _fastest.GetValueOrDefault(int.Log2(length)) * SendLane.PlacesOf(length) / Places;

    public void Failed() => Places = Least;
}
