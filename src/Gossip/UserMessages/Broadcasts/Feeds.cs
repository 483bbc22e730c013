using Gossip.Members;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Chooses the members that broadcasts go to. Relayed ones go to the next member in each of the <see cref="WatchRings"/>, which pass
/// through all. This node's own go to further members, so that a small cluster needs no relay.
/// </summary>
internal sealed class Feeds(NodeContext node, Outbox outbox, OfferSupport support, FeedSettings settings)
{
    /// <summary>The number of members that get a broadcast from its origin.</summary>
    public const int MostReceivers = 32;

    /// <summary>How many newcomers in a row a ring passes by in a large cluster, where hundreds can join together.</summary>
    private const int MostNewcomers = 2;

    private readonly Random _random = node.NewRandom();
    private (long Members, bool HasOwn, bool HasRelayed, int Newcomers) _chosenFor;
    private TimeSpan _drawn;

    public FeedSettings Settings => settings;

    public List<Feed> Own { get; private set; } = [];

    public List<Feed> Relayed { get; private set; } = [];

    public void Update(TimeSpan now)
    {
        support.Update();

        // Without relays, only the receivers get a broadcast. They take turns, so that a repeated message reaches every member in the end.
        bool drawsAgain = node.Options.MessageRelay is null && Own.Count == MostReceivers
            && outbox.Own.Pushing.Count > 0 && now - _drawn > 2 * settings.ProbeTimeout;
        int newcomers = 0;
        for (int i = 0; i < Relayed.Count; i++)
        {
            Relayed[i].CheckForRestart(now);
            newcomers |= Relayed[i].IsNewcomer ? 1 << i : 0;
        }

        (long, bool, bool, int) situation = (support.Version, !outbox.Own.IsEmpty, !outbox.Relayed.IsEmpty, newcomers);
        if (situation == _chosenFor && !drawsAgain)
        {
            return;
        }

        _chosenFor = situation;
        _drawn = drawsAgain ? now : _drawn;
        List<Member> live = [.. node.Table.Snapshot.Where(member => !node.Local.IsHere(member) && support.Answers(member))];
        List<Member> alive = live.FindAll(member => member.State == MemberState.Alive);
        bool isSmall = live.Count <= MostReceivers;

        // A suspect still gets broadcasts, but the rings do not rely on it.
        List<Member> neighbours = [.. WatchRings.NextAfter(settings.Name, live).Union(WatchRings.NextAfter(settings.Name, alive))];
        List<Member> further = BeyondNewcomers(alive, neighbours, isSmall ? MostReceivers : MostNewcomers);
        Relayed = Connect(Relayed, outbox.Relayed, [.. neighbours.Union(further)], others: []);
        Relayed.ForEach(feed => feed.IsLazy = isSmall || !neighbours.Contains(feed.Member));

        HashSet<string> staying = drawsAgain ? [] : [.. Own.Select(feed => feed.Member.Name)];
        IEnumerable<Member> others = alive.Where(member => staying.Contains(member.Name)).Concat(alive.InRandomOrder(_random));
        Own = Connect(Own, outbox.Own, isSmall ? live : neighbours, isSmall ? [] : others);
    }

    /// <summary>Returns the members that follow newcomers in the rings, and would not get earlier broadcasts from them.</summary>
    private List<Member> BeyondNewcomers(List<Member> alive, IReadOnlyList<Member> next, int steps)
    {
        HashSet<string> newcomers = [.. Relayed.Where(feed => feed.IsNewcomer).Select(feed => feed.Member.Name)];
        List<Member> further = [];
        for (int step = 0; step < steps && next.Any(member => newcomers.Contains(member.Name)); step++)
        {
            alive = alive.FindAll(member => !newcomers.Contains(member.Name) || !next.Contains(member));
            next = WatchRings.NextAfter(settings.Name, alive);
            further.AddRange(next);
        }

        return further;
    }

    /// <summary>Returns the feeds of a history. Only the members that depend on this node are offered its earlier broadcasts.</summary>
    private List<Feed> Connect(List<Feed> present, BroadcastHistory history, List<Member> dependants, IEnumerable<Member> others)
    {
        List<Feed> feeds = [];
        foreach (Member member in history.IsEmpty ? [] : dependants.Union(others).Take(MostReceivers))
        {
            bool repairsEarlier = feeds.Count < dependants.Count;
            Feed feed = present.Find(each => each.Member.ListedAddress == member.ListedAddress
                    && (each.RepairsEarlier || !repairsEarlier))
                ?? new Feed(member, history, settings, repairsEarlier);
            feed.Member = member;
            feeds.Add(feed);
        }

        return feeds;
    }
}
