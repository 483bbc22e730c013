using System.Diagnostics;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// A broadcast that may make older ones obsolete, with the application's <see cref="BroadcastQueue.Replaces"/> rule that decides it, as
/// that rule was set when the broadcast was queued.
/// </summary>
internal sealed record Replacer(BroadcastReplacement Rule, byte[] Message);

/// <summary>Whether a broadcast that a member asks for may be sent, or must first be checked for a newer one that replaces it.</summary>
internal enum ReplacementStatus
{
    /// <summary>The broadcast need not be compared with any newer one, so it does not hold up sending.</summary>
    Cleared,

    /// <summary>A newer broadcast may have replaced this one, and no comparison with it has been requested yet.</summary>
    NeedsComparison,

    /// <summary>A newer broadcast may have replaced this one. The comparison has been requested, and has no result yet.</summary>
    AwaitsComparison,
}

/// <summary>
/// A log of the broadcasts that may replace older ones by the application's rule ("replacers"), so that an obsolete broadcast is not
/// retransmitted. Few old broadcasts are ever retransmitted, so the rule is asked about one only when a member wants it. Guarded by
/// <see cref="Outbox.Gate"/>.
/// </summary>
internal sealed class ReplacementLog
{
    /// <summary>
    /// The memory limit of this log, in bytes. The broadcast histories hold the same arrays, so it is reached only if one of them turns
    /// over much faster than the other.
    /// </summary>
    private const int MostBytes = 4 * BroadcastHistory.MostBytes;

    private readonly Dictionary<long, Replacer> _replacers = [];
    private List<KeptBroadcast> _wanted = [];
    private long _bytes;

    /// <summary>The index of the oldest entry that is still in the log.</summary>
    public long Start { get; private set; }

    /// <summary>The index that the next entry of the log will get.</summary>
    public long End { get; private set; }

    public bool HasWanted => _wanted.Count > 0;

    /// <summary>
    /// Appends a new broadcast to the log if the application has a replacement rule. In any case, notes in the broadcast that only later
    /// entries can replace it.
    /// </summary>
    public void Add(KeptBroadcast broadcast, BroadcastReplacement? rule)
    {
        if (rule is not null)
        {
            _replacers.Add(End++, new Replacer(rule, broadcast.Message!));
            _bytes += broadcast.Size;
        }

        broadcast.FirstReplacer = End;
        broadcast.NextReplacer = End;
    }

    /// <summary>Returns whether a broadcast may be sent, or must first be compared with newer ones that may replace it.</summary>
    /// <param name="broadcast">The broadcast. One that is still queued is cleared, because each new one is compared with it.</param>
    /// <param name="asked">What <see cref="End"/> was when the member asked for it. Later entries do not hold it up.</param>
    public static ReplacementStatus StatusOf(KeptBroadcast broadcast, long asked)
    {
        bool isKeptOnlyForRepair = broadcast is { Queued: null, Message: not null };
        if (!isKeptOnlyForRepair || broadcast.NextReplacer >= asked)
        {
            return ReplacementStatus.Cleared;
        }

        return broadcast.AwaitsComparison ? ReplacementStatus.AwaitsComparison : ReplacementStatus.NeedsComparison;
    }

    /// <summary>
    /// Queues an old broadcast to be compared with the newer ones that may replace it. The <see cref="ReplacementCheck"/> does that later,
    /// outside the lock.
    /// </summary>
    public void RequestComparison(KeptBroadcast broadcast)
    {
        Debug.Assert(!broadcast.AwaitsComparison, "A comparison is requested once.");
        broadcast.AwaitsComparison = true;
        _wanted.Add(broadcast);
    }

    /// <summary>
    /// Returns and clears the list of old broadcasts that members have asked for, and that must first be checked against newer ones which
    /// may replace them.
    /// </summary>
    public List<KeptBroadcast> TakeWanted()
    {
        List<KeptBroadcast> wanted = _wanted;
        _wanted = [];
        return wanted;
    }

    /// <summary>Returns a copy of the log's entries from index <paramref name="start"/> to the end, for use outside the lock.</summary>
    public Replacer?[] CopyFrom(long start)
    {
        Debug.Assert(start >= Start, "The replacers are remembered.");
        var copy = new Replacer?[End - start];
        for (int i = 0; i < copy.Length; i++)
        {
            copy[i] = _replacers[start + i];
        }

        return copy;
    }

    /// <summary>
    /// Removes the entries before index <paramref name="needed"/>, and further old ones while the log is beyond its memory limit.
    /// </summary>
    /// <param name="needed">The first index that a kept broadcast may still be compared with.</param>
    /// <param name="extraBytes">
    /// What the histories keep beyond their usual limit for members that are behind. Retransmitting that needs these entries too.
    /// </param>
    public void Trim(long needed, long extraBytes)
    {
        while (Start < End && (Start < needed || _bytes > MostBytes + extraBytes))
        {
            _replacers.Remove(Start++, out Replacer? oldest);
            _bytes -= KeptBroadcast.SizeOf(oldest!.Message);
        }
    }
}
