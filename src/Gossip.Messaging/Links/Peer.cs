namespace Gossip.Messaging.Links;

/// <summary>One run of another member's messenger. It outlives its connections. Only <see cref="Peers"/> changes it.</summary>
internal sealed class Peer(ulong instance, Member member)
{
    private readonly Dictionary<Type, object> _notes = [];

    public ulong Instance => instance;

    /// <summary>The member, as it was when the latest connection began.</summary>
    public Member Member { get; set; } = member;

    /// <summary>When it started, by this node's clock. For a version that does not tell, when the two first met.</summary>
    public long Started { get; init; }

    /// <summary>Whether it belongs to this node's application.</summary>
    public bool IsOfApplication { get; init; } = true;

    /// <summary>Its connection, while it has one.</summary>
    public Connection? Connection { get; set; }

    /// <summary>Why it has ended; <see langword="null"/> while it is connected or expected back.</summary>
    public PeerEnd? End { get; set; }

    /// <summary>When it ended, or else since when no connection has lasted until it had caught up.</summary>
    public long? Since { get; set; }

    public bool IsIn(MessageScope scope) => scope == MessageScope.Cluster || IsOfApplication;

    /// <summary>Returns what an exchange remembers of this peer from one connection to the next. It is forgotten with the peer.</summary>
    public T Notes<T>()
        where T : class, new()
    {
        lock (_notes)
        {
            return (T)(_notes.TryGetValue(typeof(T), out object? notes) ? notes : _notes[typeof(T)] = new T());
        }
    }
}

/// <summary>Why a peer has ended.</summary>
internal enum PeerEnd
{
    /// <summary>It has sent everything, and closed its connection.</summary>
    Goodbye,

    /// <summary>Its process has ended without that.</summary>
    Crashed,

    /// <summary>It has had no working connection for <see cref="Peers.Patience"/>. It may still run, and continues where it was if it returns.</summary>
    OutOfReach,
}
