using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Gossip.Members;

namespace Gossip;

/// <summary>
/// The members of a cluster at one moment. As a list, it contains the live members, alive and suspect, including this node.
/// <see cref="Departed"/> contains the ones that failed or left and are still remembered. Immutable.
/// </summary>
[SuppressMessage("Naming", "CA1710", Justification = "It is a snapshot first, and a list as far as reading goes.")]
public sealed class MemberSnapshot : IReadOnlyList<Member>
{
    private readonly MemberPages _known;

    /// <param name="known">The members, live ones first.</param>
    /// <param name="liveCount">The number of live members.</param>
    /// <param name="encodedLength">The maximum number of bytes that they take in a push/pull.</param>
    /// <param name="earlier">A snapshot with which this one shares memory, as far as they are the same.</param>
    internal MemberSnapshot(ReadOnlySpan<Member> known, int liveCount, long encodedLength, MemberSnapshot? earlier = null)
    {
        _known = new MemberPages(known, earlier?._known);
        Count = liveCount;
        EncodedLength = encodedLength;
    }

    /// <summary>An empty snapshot, which is what a node knows before it starts.</summary>
    public static MemberSnapshot Empty { get; } = new([], 0, 0);

    /// <summary>Creates a snapshot, for tests of code that reads one.</summary>
    /// <param name="members">The members, in any state.</param>
    /// <returns>The snapshot.</returns>
    public static MemberSnapshot Of(params IEnumerable<Member> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        Member[] known = [.. members.OrderByDescending(member => member.IsLive)];
        return new MemberSnapshot(known, known.Count(member => member.IsLive), encodedLength: 0);
    }

    /// <summary>The number of live members: alive or suspect, including this node.</summary>
    public int Count { get; }

    /// <summary>
    /// The members that failed or left, for as long as they are remembered (<see cref="GossipOptions.GossipToTheDeadTime"/>).
    /// </summary>
    public IEnumerable<Member> Departed => _known.Between(Count, KnownCount);

    /// <summary>
    /// Finds the live member that listens on an endpoint. Searches all members. If a process has taken the address of one whose end is not
    /// known
    /// yet, both are listed there, and the newer one is found.
    /// </summary>
    /// <param name="endPoint">The endpoint, such as the <c>UserMessage.Source</c> of a packet.</param>
    /// <param name="member">The member.</param>
    /// <returns>Whether there is one.</returns>
    public bool TryFind(IPEndPoint endPoint, [NotNullWhen(true)] out Member? member)
    {
        ArgumentNullException.ThrowIfNull(endPoint);
        member = this.Where(candidate => candidate.ListedEndPoint.Equals(endPoint)).MaxBy(candidate => candidate.Arrival);
        return member is not null;
    }

    /// <summary>All members that are known, in any state. The live ones come first.</summary>
    internal IReadOnlyList<Member> All => _known;

    /// <summary>The number of members that are known, in any state.</summary>
    internal int KnownCount => _known.Count;

    /// <summary>The maximum number of bytes that all known members take in a push/pull.</summary>
    internal long EncodedLength { get; }

    /// <summary>Stays the same from one snapshot of a table to the next while only metadata and incarnations change.</summary>
    internal long Roster { get; init; }

    /// <summary>Gets a live member. The order has no meaning.</summary>
    /// <param name="index">0 to <see cref="Count"/> − 1.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="index"/> is outside the list.</exception>
    public Member this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfNegative(index);
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, Count);
            return Known(index);
        }
    }

    /// <inheritdoc />
    public IEnumerator<Member> GetEnumerator() => _known.Between(0, Count).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns a member in any state. The live ones come first.</summary>
    internal Member Known(int index) => _known[index];
}
