using Gossip.Links;
using Gossip.Scheduling;

namespace Gossip.Messaging.Links;

/// <summary>
/// Asks the node for a link with every other member, and exchanges messages over those whose other side has a messenger too.
/// </summary>
internal sealed class Mesh(
    Cluster cluster, ActorHost host, Errands errands, LinkSettings settings, IReadOnlyDictionary<ExchangeKind, IExchange> exchanges)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(0.1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>How long a new messenger waits for its first links.</summary>
    private static readonly TimeSpan TimeToStart = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Neighbour> _neighbours = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _started = Completions.New();
    private int _linkCount;
    private bool _isClosing;

    /// <summary>The number of members that messages can be exchanged with now.</summary>
    public int LinkCount => Volatile.Read(ref _linkCount);

    /// <summary>Completes when this node is linked with the members that it knew at its start, or after a second.</summary>
    public Task Started => _started.Task;

    /// <summary>Called when the cluster has ended.</summary>
    public required Action ClusterEnded { get; init; }

    /// <summary>Called with the name of a member whose process has ended.</summary>
    public required Action<string> Crashed { get; init; }

    /// <summary>Called when a linked member has left the cluster, and may go on working.</summary>
    public required Action<Peer> Left { get; init; }

    /// <summary>Called when this node has left the cluster.</summary>
    public required Action SelfLeft { get; init; }

    /// <summary>Sends what is queued, and closes all links.</summary>
    /// <param name="cancellationToken">Stops waiting for members that do not keep up. They get a notice when this node has left or ended.</param>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        _isClosing = true;
        foreach (Neighbour neighbour in _neighbours.Values.ToArray())
        {
            neighbour.Link?.Close();
        }

        foreach (Neighbour neighbour in _neighbours.Values.ToArray())
        {
            TaskCompletionSource ended = Completions.New();
            neighbour.WhenUnlinked = ended;
            if (neighbour.Link is null)
            {
                continue;
            }

            try
            {
                await ended.AwaitAsync(cancellationToken);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Waits for the members that have joined or reconnected within the last second, if they have a messenger.</summary>
    /// <returns>The other live members that have a messenger, and the ones without a link, which may have one.</returns>
    public Task<Member[]> FindMessengersAsync(CancellationToken cancellationToken) => host.RunAsync(async () =>
    {
        // Not for longer: members may keep joining, and a messenger that has ended does not follow them.
        long began = settings.Time.GetTimestamp();
        while (!IsSettled() && settings.Time.GetElapsedTime(began) <= 2 * TimeToStart)
        {
            await settings.Time.DelayAsync(TimeSpan.FromMilliseconds(10), cancellationToken);
        }

        return cluster.Members
            .Where(member => _neighbours.GetValueOrDefault(member.Name) is { IsForeign: false, Link: null or { IsGreeted: true } })
            .ToArray();
    });

    /// <summary>Starts the loops.</summary>
    public void Start()
    {
        host.Start("members to link with", FollowMembersAsync);
        host.Start("silent links", BeatAsync);
        errands.Start("waiting for the first links", async stopping =>
        {
            await settings.Time.DelayAsync(TimeToStart, stopping);
            _started.TrySetResult();
        });
    }

    private async Task FollowMembersAsync(CancellationToken cancellationToken)
    {
        try
        {
            await foreach (NodeEvent change in cluster.WatchAsync(cancellationToken))
            {
                if (change is MemberFailed { Reason: FailureReason.ProcessEnded })
                {
                    Crashed(change.Member.Name);
                }

                switch (change)
                {
                    case MemberJoined or MemberUpdated:
                        Add(change.Member.Name);
                        break;
                    case MemberFailed when _neighbours.Remove(change.Member.Name, out Neighbour? failed):
                        failed.Gone.Cancel();
                        break;
                    case MemberLeft when change.Member.Name == cluster.LocalMember.Name:
                        SelfLeft();
                        break;
                    case MemberLeft when _neighbours.TryGetValue(change.Member.Name, out Neighbour? left):
                        // It closes its links itself, once its clients are served.
                        left.HasLeft = true;
                        if (left.Link is { } link)
                        {
                            Left(link);
                        }

                        Forget(change.Member.Name, left);
                        break;
                }

                EndStart();
            }
        }
        finally
        {
            _started.TrySetResult();
            ClusterEnded();
        }
    }

    private async Task BeatAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await settings.Time.DelayAsync(PeerLink.BetweenBeats, cancellationToken);
            foreach (Neighbour neighbour in _neighbours.Values.ToArray())
            {
                neighbour.Link?.Beat();
            }
        }
    }

    private void Add(string name)
    {
        if (_neighbours.TryGetValue(name, out Neighbour? known))
        {
            if (known.HasLeft)
            {
                (known.HasLeft, known.IsSettled, known.Since) = (false, false, settings.Time.GetTimestamp());
            }
        }
        else if (name != cluster.LocalMember.Name && !_isClosing)
        {
            var neighbour = new Neighbour { Since = settings.Time.GetTimestamp() };
            _neighbours.Add(name, neighbour);
            errands.Start("keeping a link", stopping => KeepLinkedAsync(name, neighbour, stopping));
        }
    }

    private async Task KeepLinkedAsync(string name, Neighbour neighbour, CancellationToken stopping)
    {
        using CancellationTokenRegistration end = stopping.UnsafeRegister(static gone => ((CancellationTokenSource)gone!).Cancel(), neighbour.Gone);
        var use = new LinkUse(link => host.RunAsync(() => ExchangeAsync(neighbour, link)), () => Settle(neighbour, isForeign: true), ShortestPause, LongestPause)
        {
            IntroducesNode = true,
        };
        try
        {
            await cluster.KeepLinkAsync(name, use, neighbour.Gone.Token);
        }
        catch (ObjectDisposedException)
        {
            return; // the cluster has ended
        }
    }

    private async Task ExchangeAsync(Neighbour neighbour, MemberLink link)
    {
        if (_isClosing || neighbour.Gone.IsCancellationRequested)
        {
            neighbour.Gone.Cancel();
            return;
        }

        bool isCounted = false;
        var peer = new PeerLink(cluster.TryGetMember(link.Member.Name, out Member? current) ? current : link.Member, link, settings, exchanges)
        {
            Ready = () =>
            {
                isCounted = true;
                Interlocked.Increment(ref _linkCount);
                Settle(neighbour, isForeign: false);
            },
        };
        (neighbour.Link, neighbour.IsSettled, neighbour.Since) = (peer, false, settings.Time.GetTimestamp());
        try
        {
            await peer.RunAsync(neighbour.Gone.Token);
        }
        catch (Exception exception)
        {
            cluster.Context.Diagnostics.TellUnexpected("a link", exception);
        }

        Interlocked.Add(ref _linkCount, isCounted ? -1 : 0);
        neighbour.Link = null;
        Forget(link.Member.Name, neighbour);
        neighbour.WhenUnlinked?.TrySetResult();
    }

    /// <summary>Stops waiting for a member. Can be called from any thread.</summary>
    private void Settle(Neighbour neighbour, bool isForeign) => errands.Start("noting a new link", _ =>
    {
        (neighbour.IsSettled, neighbour.IsForeign) = (true, isForeign);
        EndStart();
        return Task.CompletedTask;
    });

    /// <summary>Forgets a member that has left, once it has no link any more.</summary>
    private void Forget(string name, Neighbour neighbour)
    {
        if (neighbour is { HasLeft: true, Link: not { IsGreeted: true } } && _neighbours.GetValueOrDefault(name) == neighbour)
        {
            _neighbours.Remove(name);
            neighbour.Gone.Cancel();
        }
    }

    private void EndStart()
    {
        if (!_started.Task.IsCompleted && IsSettled())
        {
            _started.TrySetResult();
        }
    }

    /// <summary>Whether each live member is linked, has no messenger, or had a second for its link. Only for the loops of the messenger.</summary>
    public bool IsSettled() => cluster.Members.All(member =>
        member.Name == cluster.LocalMember.Name || (_neighbours.TryGetValue(member.Name, out Neighbour? known)
        && (known.IsSettled || settings.Time.GetElapsedTime(known.Since) > TimeToStart)));

    /// <summary>Another live member.</summary>
    private sealed class Neighbour
    {
        /// <summary>When it joined, or got its latest link.</summary>
        public long Since { get; set; }

        /// <summary>Cancelled when it has failed, or has left and closed its link.</summary>
        public CancellationTokenSource Gone { get; } = new();

        /// <summary>Whether it has left the cluster. Its link lasts until it closes it.</summary>
        public bool HasLeft { get; set; }

        public bool IsForeign { get; set; }

        public PeerLink? Link { get; set; }

        /// <summary>Whether its exchanges have begun, or it is of another implementation, which has no messenger.</summary>
        public bool IsSettled { get; set; }

        /// <summary>Completed when there is no link any more, while this node closes all of them.</summary>
        public TaskCompletionSource? WhenUnlinked { get; set; }
    }
}
