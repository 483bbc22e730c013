using Gossip.Pings;
using Gossip.Wiring;

namespace Gossip.Messaging.Links;

/// <summary>
/// The rule for evidence: only a peer's own machine can say that the peer has ended or is paused. Everything else is silence. It has no
/// clock, lock or I/O. The words in brackets name conditions of Quorum.pml.
/// </summary>
/// <param name="Outgoing">How the connections that this instance opens reach the peer; <see langword="null"/> until that is known.</param>
/// <param name="Link">How the latest link ran, whichever side opened it.</param>
/// <param name="End">How that link ended.</param>
/// <param name="HadLease">Whether this instance then held the peer's lease, or would have but for a stall.</param>
/// <param name="IsVoter">Whether the two share something that needs a majority.</param>
internal readonly record struct Evidence(Route? Outgoing, Route Link, LinkEnd End, bool HadLease, bool IsVoter)
{
    /// <summary>
    /// Whether the latest link ran on a stream of an unknown type. A transport whose streams share a connection ends them all when its
    /// keep-alive fails, so a network partition then looks like a link that the peer has closed.
    /// </summary>
    public bool IsLinkOpaque { get; init; }

    /// <summary>Whether the peer's machine has closed the link. [OwnAbortProvesNothing]</summary>
    public bool IsClosedByPeer => End == LinkEnd.There && Link != Route.Proxied && !IsLinkOpaque;

    /// <summary>Whether the peer, if it still runs, has given up its vote: see <see cref="MustYield"/>.</summary>
    public bool HasPeerYielded => End == LinkEnd.There && Link == Route.Direct && HadLease;

    /// <summary>
    /// Whether this instance must give up its vote, if the peer holds its lease. To the peer, it looks like a container that has ended.
    /// </summary>
    public bool MustYield => End == LinkEnd.Here && Link == Route.Direct;

    public static Sign? SignOfEnd(Knock knock) => knock switch
    {
        Knock.Refused => Sign.Refused,
        Knock.Failed => Sign.Dropped,
        Knock.Broken => Sign.Broken,
        _ => null,
    };

    public Finding Judge(Sign sign) => sign switch
    {
        Sign.Replaced => Finding.Ended,
        _ when Outgoing == Route.Proxied => Finding.None, // [ProxyProvesNothing]

        // A peer without a vote has none to give up.
        Sign.DeclaredEnded or Sign.Refused or Sign.Dropped or Sign.Broken when !IsVoter => Finding.Ended,

        // The transport may have caused these by itself.
        Sign.Broken => Finding.None,
        Sign.DeclaredEnded or Sign.Dropped when IsLinkOpaque => Finding.None,

        // An earlier version, or the transport of an application, cannot tell its route, and never gives up its vote.
        Sign.DeclaredEnded or Sign.Refused or Sign.Dropped when Link == Route.Untold => Finding.Ended,
        Sign.Refused when Outgoing is not null || IsClosedByPeer => Finding.Ended,
        Sign.Ignored when Outgoing is not null => Finding.Paused,
        Sign.Unreached when HasPeerYielded => Finding.Vanished,
        _ => Finding.None,
    };
}

/// <summary>Where a link has ended.</summary>
internal enum LinkEnd
{
    /// <summary>It is open, or the peer has announced its end.</summary>
    None,

    /// <summary>This process or its machine has ended it.</summary>
    Here,

    /// <summary>A reset or the end of the stream has arrived.</summary>
    There,

    /// <summary>The sign may come from either end, or from a proxy. Both ends take that for silence.</summary>
    Unknown,
}

/// <summary>What is observed of a silent peer.</summary>
internal enum Sign
{
    /// <summary>New connections are accepted, and nothing answers on them.</summary>
    Ignored,

    /// <summary>A new connection is refused. While both are members, the membership has <see cref="DeclaredEnded"/> it too.</summary>
    Refused,

    /// <summary>Like <see cref="Refused"/>, but the connection is accepted, and closed without an answer.</summary>
    Dropped,

    /// <summary>Like <see cref="Dropped"/>, on a stream of an unknown type, which may never have reached the peer's machine.</summary>
    Broken,

    /// <summary>Since its link ended, and for longer than a lease, neither connections nor packets nor other members reach it.</summary>
    Unreached,

    /// <summary>The membership says that its process has ended. That may be a mistake, which costs the membership little.</summary>
    DeclaredEnded,

    /// <summary>Another process has its address.</summary>
    Replaced,
}

/// <summary>What a <see cref="Sign"/> proves.</summary>
internal enum Finding
{
    None,
    Paused,

    /// <summary>It has ended like a container, or else it has given up its vote and does not serve.</summary>
    Vanished,

    Ended,
}
