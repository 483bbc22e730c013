using System.Net;

namespace Gossip.Members;

/// <summary>The news that a member is alive.</summary>
/// <param name="Name">The member.</param>
/// <param name="EndPoint">The address at which it listens.</param>
/// <param name="Metadata">Its metadata. The array does not change after this.</param>
/// <param name="Versions">Its protocol versions, or <see langword="null"/> if the message does not contain them.</param>
/// <param name="Incarnation">Its incarnation, which it raises for each new announcement.</param>
internal readonly record struct AliveNews(string Name, IPEndPoint EndPoint, byte[] Metadata, MemberVersions? Versions, uint Incarnation)
{
    /// <summary>Creates the member as it would be if the news were believed.</summary>
    public Member ToMember(MemberState state, TimeProvider timeProvider) =>
        new(Name, EndPoint, Metadata, Versions ?? default, Incarnation, state) { StateChangedAt = timeProvider.GetUtcNow() };
}

/// <summary>The news that a member is suspect, or dead. Both contain the same facts.</summary>
/// <param name="Name">The accused member.</param>
/// <param name="Accuser">The node that says so. A dead message from the member itself means that it left.</param>
/// <param name="Incarnation">The incarnation at which the member is accused.</param>
internal readonly record struct Accusation(string Name, string Accuser, uint Incarnation)
{
    /// <summary>Why the member is suspected.</summary>
    public SuspicionReason Reason { get; init; }

    /// <summary>Whether a verdict rests on links that broke before the member fell silent, which only its linked members can see.</summary>
    public bool IsWitnessed { get; init; }
}

/// <summary>One member of another node's state, from a push/pull, and what that node believes of it.</summary>
internal readonly record struct RemoteMember(AliveNews News, MemberState State);
