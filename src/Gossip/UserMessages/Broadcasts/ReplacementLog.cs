using System.Diagnostics;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>A broadcast that was queued while the application had a rule for <see cref="BroadcastQueue.Replaces"/>.</summary>
internal sealed record Replacer(BroadcastReplacement Rule, byte[] Message);

/// <summary>
/// Remembers which broadcasts may replace those that are kept for repair. Few of those are ever repaired, so the application's rule is
/// asked about one only when a member wants it. Guarded by <see cref="Outbox.Gate"/>.
/// </summary>
internal sealed class ReplacementLog
{
    /// <summary>In bytes. The histories hold the same arrays, so this binds only if one of them turns over much faster.</summary>
    private const int MostBytes = 4 * BroadcastHistory.MostBytes;

    private readonly Dictionary<long, Replacer> _replacers = [];
    private List<KeptBroadcast> _wanted = [];
    private long _bytes;

    /// <summary>The index of the oldest replacer.</summary>
    public long Start { get; private set; }

    /// <summary>The index of the next replacer.</summary>
    public long End { get; private set; }

    public bool HasWanted => _wanted.Count > 0;

    /// <summary>Records a new broadcast, and the rule by which it replaces others.</summary>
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

    /// <summary>Whether a broadcast may be sent. If that is not known yet, <see cref="TakeWanted"/> returns it.</summary>
    /// <param name="broadcast">The broadcast. While it is queued, each new one is compared with it.</param>
    /// <param name="asked">What <see cref="End"/> was when a member asked for it.</param>
    public bool IsCleared(KeptBroadcast broadcast, long asked)
    {
        if (broadcast is not { Queued: null, Message: not null } || broadcast.NextReplacer >= asked)
        {
            return true;
        }

        if (!broadcast.AwaitsComparison)
        {
            broadcast.AwaitsComparison = true;
            _wanted.Add(broadcast);
        }

        return false;
    }

    /// <summary>Returns the broadcasts that wait for a comparison.</summary>
    public List<KeptBroadcast> TakeWanted()
    {
        List<KeptBroadcast> wanted = _wanted;
        _wanted = [];
        return wanted;
    }

    /// <summary>Returns the replacers from an index on.</summary>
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

    /// <summary>Forgets the replacers before an index, and those beyond the limit of memory.</summary>
    /// <param name="needed">The index.</param>
    /// <param name="extraBytes">What the histories keep for members that are behind. Its repair needs the replacers too.</param>
    public void Trim(long needed, long extraBytes)
    {
        while (Start < End && (Start < needed || _bytes > MostBytes + extraBytes))
        {
            _replacers.Remove(Start++, out Replacer? oldest);
            _bytes -= KeptBroadcast.SizeOf(oldest!.Message);
        }
    }
}
