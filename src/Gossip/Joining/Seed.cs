using System.Net;

namespace Gossip.Joining;

/// <summary>
/// One seed, and what this node has learned about it. The record says how the seed is tried, and the searches decide only when. It has no
/// I/O and no clock.
/// </summary>
/// <param name="text">The seed as it was written.</param>
/// <param name="address">Its address, or <see langword="null"/> if it is a name.</param>
/// <param name="kind">Where it comes from.</param>
internal sealed class Seed(string text, IPEndPoint? address, SeedKind kind)
{
    /// <summary>The maximum number of members that are remembered behind a name. The latest ones stay.</summary>
    private const int MostMembers = 64;

    private Member[] _members = [];

    public string Text => text;

    public IPEndPoint? Address => address;

    public SeedKind Kind { get; private set; } = kind;

    /// <summary>The member that an identified address stands for.</summary>
    public Member? Identity => Kind == SeedKind.Identified ? _members[0] : null;

    /// <summary>The timestamp at which the seed of a join was last known to be right.</summary>
    public long Seen { get; private set; }

    public SeedPace Pace { get; } = new();

    /// <summary>Returns whether only the members that were met there are asked, each by its name. Otherwise any node is joined.</summary>
    public bool IsAskedByName(SeedSearch search) => Kind == SeedKind.Identified || (Kind == SeedKind.Given && search == SeedSearch.Quick);

    /// <summary>Returns whether the quick search may find a node there that is no member. A name may give any address.</summary>
    public bool MayLeadToStranger(MemberSnapshot members) =>
        IsAskedByName(SeedSearch.Quick) ? FindMissing(members).Any() : address is null || !members.TryFind(address, out _);

    /// <summary>Returns the members that were met there and have failed or left, unless another has their address.</summary>
    public IEnumerable<Member> FindMissing(MemberSnapshot members) =>
        _members.Where(member => !members.TryFind(member.ListedEndPoint, out _) && !IsLive(member, members));

    /// <summary>Notes that a join names the seed. The caller means the node that is there now.</summary>
    public void NoteGiven(long now)
    {
        Seen = now;
        if (Kind == SeedKind.Identified)
        {
            Kind = SeedKind.Given;
        }
    }

    /// <summary>Notes that a join which named the seed has succeeded.</summary>
    /// <param name="reached">The members at the addresses of that join.</param>
    /// <param name="isAnyNodeWelcome">Whether a label or a key keeps other clusters away.</param>
    public void NoteSuccess(IEnumerable<Member> reached, bool isAnyNodeWelcome)
    {
        if (isAnyNodeWelcome)
        {
            Kind = SeedKind.Joined;
        }
        else if (address is null)
        {
            _members = [.. reached.Concat(_members).DistinctBy(member => member.ListedEndPoint).Take(MostMembers)];
        }
    }

    /// <summary>
    /// Looks for the member at the address. From then on the address stands for that member, unless any node is welcome. Behind NAT, no
    /// member advertises the address, so it goes on standing for whichever node answers there.
    /// </summary>
    public void Identify(MemberSnapshot members, bool isAnyNodeWelcome, long now)
    {
        if (Identity is { } identity)
        {
            Seen = IsLive(identity, members) ? now : Seen;
        }
        else if (address is not null && members.TryFind(address, out Member? member))
        {
            Seen = now;
            if (!isAnyNodeWelcome)
            {
                Kind = SeedKind.Identified;
                _members = [member];
            }
        }
    }

    private static bool IsLive(Member member, MemberSnapshot members) => members.Any(live => live.Name == member.Name);
}

/// <summary>Where a seed comes from, and how far it is trusted.</summary>
internal enum SeedKind
{
    /// <summary>Of the options or a provider.</summary>
    Listed,

    /// <summary>Of a join. It was right at that time, and may lead to another cluster by now.</summary>
    Given,

    /// <summary>Of a successful join, in a cluster whose label or key keeps other clusters away.</summary>
    Joined,

    /// <summary>An address of a join that stands for the member that was found there.</summary>
    Identified,
}

/// <summary>The searches that try seeds.</summary>
internal enum SeedSearch
{
    /// <summary>That of a node without other members.</summary>
    Alone,

    /// <summary>That of the minutes after a loss.</summary>
    Quick,

    /// <summary>The rare tries that reunite a cluster after a partition.</summary>
    Healing,
}
