using Gossip.Members;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Chooses the members that this node sends broadcasts to, and keeps a <see cref="BroadcastSender"/> for each. Relayed broadcasts go to
/// this node's neighbours: the next member in each of the <see cref="WatchRings"/>, which pass through all members. This node's own
/// broadcasts go to further members too, so that a small cluster needs no relay.
/// </summary>
internal sealed class BroadcastRouting(NodeContext node, Outbox outbox, OfferSupport support, BroadcastSenderSettings settings)
{
    /// <summary>
    /// The maximum number of members to which a node sends a broadcast directly. In a cluster with more other members than this, the
    /// rest get it from relays.
    /// </summary>
    public const int MostReceivers = 32;

    /// <summary>
    /// How many newly joined members in a row a relay looks past in a ring, to reach a member that accepts its earlier broadcasts. This
    /// limit is for large clusters, where hundreds can join together.
    /// </summary>
    private const int MostNewcomers = 2;

    private readonly Random _random = node.NewRandom();
    private RoutingInputs _chosenFor;
    private TimeSpan _lastRotation;

    public BroadcastSenderSettings Settings => settings;

    /// <summary>One sender for each member that gets this node's own broadcasts directly.</summary>
    public List<BroadcastSender> Own { get; private set; } = [];

    /// <summary>One sender for each member to which this node relays the broadcasts of others.</summary>
    public List<BroadcastSender> Relayed { get; private set; } = [];

    /// <summary>
    /// Chooses the receivers of broadcasts again if the members have changed, a history has become empty or is no longer empty, or it is
    /// time to rotate the random receivers.
    /// </summary>
    public void Update(TimeSpan now)
    {
        support.Update();
        foreach (BroadcastSender sender in Relayed)
        {
            sender.CheckForRestart(now);
        }

        bool rotates = IsRotationDue(now);
        var inputs = new RoutingInputs(support.Version, HasOwn: !outbox.Own.IsEmpty, HasRelayed: !outbox.Relayed.IsEmpty, NewcomerBits());
        if (inputs == _chosenFor && !rotates)
        {
            return;
        }

        _chosenFor = inputs;
        if (rotates)
        {
            _lastRotation = now;
        }

        ChooseReceivers(rotates);
    }

    /// <summary>
    /// Whether it is time to draw new random receivers for this node's own broadcasts. Without relays, only the direct receivers get a
    /// broadcast. So in a large cluster they take turns, and a message that is repeated reaches every member in the end.
    /// </summary>
    private bool IsRotationDue(TimeSpan now)
    {
        bool mayMissMembers = node.Options.MessageRelay is null && Own.Count == MostReceivers;
        return mayMissMembers && outbox.Own.Pushing.Count > 0 && now - _lastRotation > 2 * settings.ProbeTimeout;
    }

    /// <summary>Returns a bit mask of the senders in <see cref="Relayed"/> whose member joined after the oldest kept broadcast.</summary>
    private int NewcomerBits()
    {
        int bits = 0;
        for (int i = 0; i < Relayed.Count; i++)
        {
            bits |= Relayed[i].IsNewcomer ? 1 << i : 0;
        }

        return bits;
    }

    private void ChooseReceivers(bool rotates)
    {
        List<Member> live = [.. node.Table.Snapshot.Where(member => !node.Local.IsHere(member) && support.Answers(member))];
        List<Member> alive = live.FindAll(member => member.State == MemberState.Alive);

        // A suspect still gets broadcasts, but the rings do not rely on it.
        List<Member> neighbours = [.. WatchRings.NextAfter(settings.Name, live).Union(WatchRings.NextAfter(settings.Name, alive))];
        if (live.Count <= MostReceivers)
        {
            RouteInSmallCluster(live, alive, neighbours);
        }
        else
        {
            RouteInLargeCluster(alive, neighbours, rotates);
        }
    }

    /// <summary>
    /// Chooses the receivers in a cluster where each node sends its own broadcasts to every member directly. A relay therefore announces
    /// only the id of a broadcast to its neighbours, and sends the payload if one asks for it.
    /// </summary>
    private void RouteInSmallCluster(List<Member> live, List<Member> alive, List<Member> neighbours)
    {
        List<Member> further = BeyondNewcomers(alive, neighbours, MostReceivers);
        Relayed = SendersFor(Relayed, outbox.Relayed, [.. neighbours.Union(further)], others: []);
        Relayed.ForEach(sender => sender.IsLazy = true);

        Own = SendersFor(Own, outbox.Own, live, others: []);
    }

    /// <summary>
    /// Chooses the receivers in a cluster that is too large to reach directly. This node's own broadcasts go to its ring neighbours and to
    /// random members, which stay the same unless <paramref name="rotates"/> is set. Relayed ones are pushed to the neighbours.
    /// </summary>
    private void RouteInLargeCluster(List<Member> alive, List<Member> neighbours, bool rotates)
    {
        List<Member> further = BeyondNewcomers(alive, neighbours, MostNewcomers);
        Relayed = SendersFor(Relayed, outbox.Relayed, [.. neighbours.Union(further)], others: []);
        Relayed.ForEach(sender => sender.IsLazy = !neighbours.Contains(sender.Member));

        HashSet<string> staying = rotates ? [] : [.. Own.Select(sender => sender.Member.Name)];
        IEnumerable<Member> others = alive.Where(member => staying.Contains(member.Name)).Concat(alive.InRandomOrder(_random));
        Own = SendersFor(Own, outbox.Own, neighbours, others);
    }

    /// <summary>
    /// Returns the members that come after newly joined neighbours in the rings. A new member does not accept broadcasts from before it
    /// joined, and so cannot relay them, and this node must offer them to those members itself.
    /// </summary>
    private List<Member> BeyondNewcomers(List<Member> alive, IReadOnlyList<Member> next, int steps)
    {
        HashSet<string> newcomers = [.. Relayed.Where(sender => sender.IsNewcomer).Select(sender => sender.Member.Name)];
        List<Member> further = [];
        for (int step = 0; step < steps && next.Any(member => newcomers.Contains(member.Name)); step++)
        {
            alive = alive.FindAll(member => !newcomers.Contains(member.Name) || !next.Contains(member));
            next = WatchRings.NextAfter(settings.Name, alive);
            further.AddRange(next);
        }

        return further;
    }

    /// <summary>
    /// Returns a sender of a history's broadcasts for each chosen member, up to <see cref="MostReceivers"/>, and reuses the present
    /// senders. Only the <paramref name="dependants"/>, which rely on this node, are also offered the history's earlier broadcasts.
    /// </summary>
    private List<BroadcastSender> SendersFor(
        List<BroadcastSender> present, BroadcastHistory history, List<Member> dependants, IEnumerable<Member> others)
    {
        List<BroadcastSender> senders = [];
        if (history.IsEmpty)
        {
            return senders;
        }

        foreach (Member member in dependants.Union(others).Take(MostReceivers))
        {
            bool repairsEarlier = senders.Count < dependants.Count;
            BroadcastSender sender = present.Find(each => each.Member.ListedAddress == member.ListedAddress
                    && (each.RepairsEarlier || !repairsEarlier))
                ?? new BroadcastSender(member, history, settings, repairsEarlier);
            sender.Member = member;
            senders.Add(sender);
        }

        return senders;
    }

    /// <summary>What the choice of the receivers of broadcasts depends on. They are chosen again when any part of it changes.</summary>
    /// <param name="MembersVersion">Rises when the members that support broadcast offers may have changed.</param>
    /// <param name="HasOwn">Whether there are broadcasts of this node to offer.</param>
    /// <param name="HasRelayed">Whether there are relayed broadcasts to offer.</param>
    /// <param name="Newcomers">A bit for each receiver of relayed broadcasts that joined after the oldest of them.</param>
    private readonly record struct RoutingInputs(long MembersVersion, bool HasOwn, bool HasRelayed, int Newcomers);
}
