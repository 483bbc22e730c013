using Gossip.Load.JoinStorms;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Views;

/// <summary>
/// Compares the digests in pings and acks with this node's own (protocol section 10). A digest is a
/// sum, so a lasting disagreement about some members gives the same difference with every node, whatever else changes. It is given up after a few tries.
/// </summary>
internal sealed class ViewDifferences(MemberTable table, GossipOptions options, JoinStorm storm)
{
    /// <summary>Stands for the digest of a node that <see cref="StormStates.ExpectsBatch"/>.</summary>
    public const uint Collecting = 0;

    /// <summary>How often a difference is fetched in vain. The waits between the tries double, from one probe interval.</summary>
    private const int MostTries = 5;

    private const int MostRemembered = 32;

    /// <summary>The differences that a fetch has not changed, the least recently tried first.</summary>
    private readonly OrderedDictionary<uint, (int Tries, long Next)> _lasting = [];

    public NewsUnderWay UnderWay { get; } = new(options);

    /// <summary>Takes the place of a comparison for the nodes that send no digest.</summary>
    public ViewGuesses Guesses { get; } = new(options);

    /// <summary>The digest for this node's probes.</summary>
    public uint? Own => !options.Rules.RepairViews ? null : ExpectsBatch ? Collecting : table.Digest;

    /// <summary>Whether comparisons are held back, because a batch of a join storm is about to change all views.</summary>
    public bool ExpectsBatch => storm.State.ExpectsBatch();

    private TimeProvider Time => options.TimeProvider;

    /// <summary>Whether to ask a node that has sent this digest, or none.</summary>
    public bool Differs(uint? digest) =>
        digest is not { } other ? Guesses.IsUnsettled : other != Collecting && IsWorthFetching(DifferenceTo(other));

    /// <summary>Whether there is a difference, and a fetch may remove it.</summary>
    public bool IsWorthFetching(uint difference) =>
        difference != 0 && !ExpectsBatch && (!_lasting.TryGetValue(difference, out var known) || Time.GetTimestamp() >= known.Next);

    /// <summary>
    /// Returns the digests for an ack. After giving up, this node repeats that of the ping, so that the other node stops asking too.
    /// </summary>
    public (uint? Digest, MaskedDigest? Masked) AnswerTo(uint? digest, MemberMask? mask = null)
    {
        if (digest is not { } other || _lasting.GetValueOrDefault(DifferenceTo(other)).Tries >= MostTries)
        {
            return (digest, null);
        }

        if (mask is null || Own is null or Collecting)
        {
            return (Own, null);
        }

        UnderWay.Mark(mask);
        return (Own, new MaskedDigest(mask, mask.DigestOfRest(table.Snapshot)));
    }

    /// <summary>Notes that a fetch has not changed a difference. One that was not answered does not count as a try.</summary>
    public void Remains(uint difference, bool isAnswered)
    {
        options.Strand.AssertCurrent();
        _lasting.Remove(difference, out var known);
        int tries = known.Tries + (isAnswered ? 1 : 0);
        long next = tries >= MostTries ? long.MaxValue : Time.After(Time.GetTimestamp(), options.ProbeInterval * (1 << known.Tries));
        _lasting.Add(difference, (tries, next));
        if (_lasting.Count > MostRemembered)
        {
            _lasting.RemoveAt(0);
        }
    }

    public uint DifferenceTo(uint digest) => unchecked(table.Digest - digest);
}
