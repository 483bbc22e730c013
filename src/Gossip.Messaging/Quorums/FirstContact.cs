using Gossip.Messaging.Links;

namespace Gossip.Messaging.Quorums;

/// <summary>
/// Keeps a new instance from starting with an empty copy before running instances have had the time to find it. Having found none is no proof that there
/// are none, unless a registry or the <see cref="SeedCheck"/> says so. Guarded by <see cref="Leases"/>.
/// </summary>
internal sealed class FirstContact(MessengerContext context, Peers peers, Mesh mesh)
{
    /// <summary>Members look for a lost seed every second.</summary>
    public static readonly TimeSpan TimeToBeFound = TimeSpan.FromSeconds(3);

    /// <summary>
    /// From 7 to 14 s. It differs between instances, because a name may list only ready ones: the first then becomes ready alone, and the rest find it.
    /// Two that draw nearly the same time both start alone. Neither can know of the other before it is ready, so no wait rules that out.
    /// </summary>
    private readonly TimeSpan _timeForSeeds = TimeSpan.FromMilliseconds(7000 + (long)(context.Instance % 7000));
    private Stage _stage = context.Options.Registry is not null || context.Options.IsDevelopment
        || context.NodeOptions is { Seeds.Count: 0, SeedProvider: null, PeerStore: null } ? Stage.Unneeded : Stage.Due;

    private enum Stage
    {
        Unneeded,
        Due,
        Looking,
        Logged,
        Over,
    }

    /// <summary>Takes the place of the timed wait, if the seeds list all instances.</summary>
    public SeedCheck Seeds { get; } = new(context, peers, mesh);

    /// <summary>Whether the time has run out, so that this instance has only assumed that no other serves.</summary>
    public bool HasGuessed => _stage == Stage.Over || Seeds.HasGuessed;

    /// <summary>Returns whether a peer may have started so many ticks ago. It allows a beat for the greeting that told its age.</summary>
    public bool MayHaveRunFor(Peer peer, long ticks) => context.Time.GetElapsedTime(peer.Started).Ticks + Contact.Beat > ticks;

    /// <summary>Says why this instance still waits, as a sentence; <see langword="null"/> if it does not.</summary>
    /// <param name="hasSearched">Whether the first attempt to join is over.</param>
    public string? FindDoubt(bool hasSearched)
    {
        if (context.NodeOptions.SeedsListAll)
        {
            return Seeds.Doubt;
        }

        if (_stage is Stage.Unneeded or Stage.Over || !context.HasNode)
        {
            return null;
        }

        if (_stage == Stage.Due)
        {
            _stage = Stage.Looking;
            context.Node.LookForSeeds();
        }

        bool areSeedsSilent = context.Cluster.JoinState == JoinState.Joining && peers.LinkCount == 0;
        TimeSpan wait = areSeedsSilent ? _timeForSeeds : TimeToBeFound;

        // A peer that has run for that long has been found, and has brought the others along.
        if (peers.Age >= wait || peers.Connections.Any(connection => context.Time.GetElapsedTime(connection.Peer.Started) >= wait))
        {
            _stage = Stage.Over;
            if (areSeedsSilent && peers.Age >= wait)
            {
                context.QuorumLog.StartsAlone(Math.Round(peers.Age.TotalSeconds));
            }

            return null;
        }

        string doubt = $"{(areSeedsSilent ? "No seed has answered" : "This instance has found no other that serves")}. "
            + $"It waits until {wait.TotalSeconds:0} s after its start, in case others are running and have entries.";
        if (hasSearched && _stage == Stage.Looking && peers.LinkCount == 0)
        {
            _stage = Stage.Logged;
            context.QuorumLog.WaitsToBeFound(doubt);
        }

        return doubt;
    }
}
