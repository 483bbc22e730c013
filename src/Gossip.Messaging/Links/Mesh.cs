using Gossip.Links;
using Gossip.Scheduling;

namespace Gossip.Messaging.Links;

/// <summary>
/// Asks the node for a link with every other member, and runs a <see cref="PeerLink"/> on each. Knows which members may still become peers. Its
/// loops change it, and any thread may ask it.
/// </summary>
internal sealed class Mesh(MessengerContext context, Peers peers)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Neighbour> _neighbours = new(StringComparer.Ordinal);
    private volatile bool _isClosing;

    /// <summary>Whether the node has had another member.</summary>
    public bool HasHadMembers { get; private set; }

    /// <summary>Whether new links can begin.</summary>
    public bool IsOpen => !_isClosing && context.Cluster.LocalMember.State != MemberState.Left;

    /// <summary>Called when the cluster has ended.</summary>
    public required Action ClusterEnded { get; init; }

    /// <summary>Called when this node has left the cluster.</summary>
    public required Action SelfLeft { get; init; }

    /// <summary>Starts the loops.</summary>
    public void Start()
    {
        context.Host.Start("members to link with", FollowMembersAsync);
        context.Host.Start("silent links", BeatAsync);
    }

    /// <summary>Returns the live members that should be linked by now, and may have a messenger. None that joined after this node had left.</summary>
    public string[] FindUnsettled() => [.. FindOthers(neighbour => !neighbour?.IsSettled ?? IsOpen).Select(member => member.Name)];

    /// <summary>Returns the live members that may have a messenger, and have no link with this node.</summary>
    public Member[] FindUnlinked() => FindOthers(neighbour => neighbour is null or { HasNoMessenger: false, Link: null });

    /// <summary>Waits until each live member is linked, or is known to have no messenger.</summary>
    public async Task WaitForAllMembersAsync(CancellationToken cancellationToken) =>
        await peers.Changes.UntilAsync(() => !IsOpen || FindUnsettled().Length == 0, cancellationToken);

    /// <summary>The same, but only for members that joined or got a new link within <see cref="MessengerOptions.StartTimeout"/>.</summary>
    public async Task WaitForMembersAsync(CancellationToken cancellationToken)
    {
        TimeSpan longest = TimeSpan.Zero;
        if (IsWaiting())
        {
            await peers.Changes.UntilAsync(() => !IsWaiting(), longest, context.Time, cancellationToken);
        }

        bool IsWaiting() => IsOpen && FindOthers(IsExpected).Length > 0;

        bool IsExpected(Neighbour? neighbour)
        {
            TimeSpan rest = neighbour is { IsSettled: true }
                ? TimeSpan.Zero
                : context.Options.StartTimeout - (neighbour is null ? TimeSpan.Zero : context.Time.GetElapsedTime(neighbour.Since));
            longest = rest > longest ? rest : longest;
            return rest > TimeSpan.Zero;
        }
    }

    /// <summary>Sends what is queued, and closes all links, for at most this long. Members that do not keep up get a notice of a gap.</summary>
    public async Task CloseAsync(TimeSpan timeout)
    {
        _isClosing = true;
        Array.ForEach(Links(), link => link.Close());
        await peers.Changes.UntilAsync(() => Links().Length == 0, timeout, context.Time, CancellationToken.None);
    }

    private Member[] FindOthers(Func<Neighbour?, bool> condition)
    {
        lock (_gate)
        {
            return [.. context.Cluster.Members.Where(member => member.Name != context.Name && condition(_neighbours.GetValueOrDefault(member.Name)))];
        }
    }

    private PeerLink[] Links()
    {
        lock (_gate)
        {
            return [.. _neighbours.Values.Select(neighbour => neighbour.Link).OfType<PeerLink>()];
        }
    }

    private async Task FollowMembersAsync(CancellationToken cancellationToken)
    {
        try
        {
            await foreach (NodeEvent change in context.Cluster.WatchAsync(cancellationToken))
            {
                Follow(change, change.Member.Name);
                peers.Changes.Announce();
            }
        }
        finally
        {
            _isClosing = true;
            ClusterEnded();
            peers.Changes.Announce();
        }
    }

    private void Follow(NodeEvent change, string name)
    {
        HasHadMembers |= name != context.Name;
        Neighbour? known = _neighbours.GetValueOrDefault(name);
        switch (change)
        {
            case MemberLeft when name == context.Name:
                SelfLeft();
                break;
            case MemberJoined or MemberUpdated when known is { HasLeft: true }:
                (known.HasLeft, known.HasNoMessenger, known.Since) = (false, false, context.Time.GetTimestamp());
                break;
            case MemberJoined or MemberUpdated when known is null && name != context.Name && IsOpen:
                Add(name, new Neighbour { Since = context.Time.GetTimestamp() });
                break;
            case MemberFailed { Reason: var reason }:
                if (known is not null)
                {
                    known.HasCrashed = reason == FailureReason.ProcessEnded;
                    Remove(name, known);
                }

                if (reason == FailureReason.ProcessEnded)
                {
                    peers.Crashed(peer => peer.Member.Name == name);
                }

                break;
            case MemberLeft when known is not null:
                // It closes its links itself, once its clients are served.
                known.HasLeft = true;
                if (known.Link is { IsGreeted: true } link)
                {
                    peers.Left(link);
                }
                else
                {
                    Remove(name, known);
                }

                break;
        }
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await context.Time.DelayAsync(PeerLink.BetweenBeats, cancellationToken);
            Array.ForEach(Links(), link => link.Beat());
        }
    }

    private void Add(string name, Neighbour neighbour)
    {
        lock (_gate)
        {
            _neighbours.Add(name, neighbour);
        }

        context.Errands.Start("keeping a link", stopping => KeepLinkedAsync(name, neighbour, stopping));
    }

    private void Remove(string name, Neighbour neighbour)
    {
        lock (_gate)
        {
            if (_neighbours.GetValueOrDefault(name) == neighbour)
            {
                _neighbours.Remove(name);
            }
        }

        neighbour.Gone.Cancel();
    }

    private async Task KeepLinkedAsync(string name, Neighbour neighbour, CancellationToken stopping)
    {
        using CancellationTokenRegistration end = stopping.UnsafeRegister(static gone => ((CancellationTokenSource)gone!).Cancel(), neighbour.Gone);
        try
        {
            await context.Node.KeepLinkAsync(
                name, (member, link) => context.Host.RunAsync(() => ExchangeAsync(neighbour, member, link)), FoundForeign, neighbour.Gone.Token);
        }
        catch (ObjectDisposedException)
        {
            return; // the cluster has ended
        }

        void FoundForeign()
        {
            neighbour.HasNoMessenger = true;
            peers.Changes.Announce();
        }
    }

    private async Task ExchangeAsync(Neighbour neighbour, Member member, IDataLink link)
    {
        if (_isClosing || neighbour.Gone.IsCancellationRequested)
        {
            neighbour.Gone.Cancel();
            return;
        }

        var connection = new PeerLink(
            context.Cluster.TryGetMember(member.Name, out Member? current) ? current : member, link, peers, context.Options.MaximumQueuedBytes, context.Time);
        (neighbour.Link, neighbour.HasNoMessenger, neighbour.Since) = (connection, false, context.Time.GetTimestamp());
        try
        {
            await connection.RunAsync(peers.Greet(context.Instance), neighbour.Gone.Token);
        }
        catch (Exception exception)
        {
            context.Node.PartFailed("a link", exception);
        }

        neighbour.Link = null;
        if (neighbour.HasCrashed && connection.IsGreeted)
        {
            peers.Crashed(peer => peer == connection.Peer);
        }

        if (neighbour.HasLeft)
        {
            Remove(member.Name, neighbour);
        }

        // A messenger that has ended in order is not waited for, although its node may still run.
        neighbour.HasNoMessenger = connection.HasClosed;
        peers.Changes.Announce();
    }

    /// <summary>Another live member.</summary>
    private sealed class Neighbour
    {
        /// <summary>When it joined, or got its latest link.</summary>
        public long Since { get; set; }

        /// <summary>Cancelled when it has failed, or has left and closed its link.</summary>
        public CancellationTokenSource Gone { get; } = new();

        /// <summary>Whether it has left the cluster. Its link lasts until it closes it.</summary>
        public bool HasLeft { get; set; }

        public bool HasCrashed { get; set; }

        /// <summary>Whether it is known to have no messenger, without a link that says so.</summary>
        public bool HasNoMessenger { get; set; }

        public PeerLink? Link { get; set; }

        /// <summary>Whether there is nothing more to wait for.</summary>
        public bool IsSettled => HasNoMessenger || Link is { IsSettled: true } or { IsDeclined: true };
    }
}
