using System.Net;
using Gossip.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Transports;

namespace Gossip.Joining;

/// <summary>
/// All seeds that this node knows: the configured ones, the ones that it was told to join through, and those of the provider, which is
/// asked each time.
/// </summary>
internal sealed class KnownSeeds(NodeContext node)
{
    /// <summary>The maximum number of seeds from the options, and from the provider.</summary>
    public const int Maximum = 1024;

    /// <summary>The maximum number of seeds of joins that are remembered. The latest ones stay.</summary>
    private const int MaximumOfJoins = 64;

    private readonly string[] _configured = [.. node.Options.Seeds];
    private readonly (ISeedProvider Provider, ApplicationCalls Calls)[] _providers =
        [.. CombinedSeedProvider.PartsOf(node.Options.SeedProvider).Select(provider => (provider, new ApplicationCalls(node.Time, mostOverdue: 4)))];

    /// <summary>The seeds of joins, with the timestamp at which they were last known to be right.</summary>
    private IReadOnlyList<(string Text, long Seen)> _ofJoins = [];
    private IReadOnlyList<(Member Member, long Seen)> _joinedThrough = [];

    /// <summary>The members at any address of a successful join, also at those that a host name led to.</summary>
    private IReadOnlyList<(Member Member, long Seen)> _reached = [];
    private IReadOnlyList<string> _ofSuccessfulJoins = [];
    private HashSet<string> _watched = [];

    /// <summary>The port of seeds without one: this node's own port when it started, or the one for which it took a spare port.</summary>
    public int DefaultPort { get; } = node.Options is { SparePorts: > 0, Transport: null, BindEndPoints: [{ Port: > 0 } first, ..] } ? first.Port : node.Local.EndPoint.Port;

    /// <summary>
    /// The members at the addresses that this node was told to join through. Such an address was right at that time. Later it may belong to
    /// another node, possibly of another cluster.
    /// </summary>
    public IEnumerable<Member> JoinedThrough => _joinedThrough.Select(joined => joined.Member);

    public bool IsSearchWanted => _configured.Length > 0 || node.Options.SeedProvider is not null || node.Options.PeerStore is not null;

    /// <summary>Whether there are providers that may be asked while this node waits.</summary>
    public bool AreWatched => _providers.Any(static asked => asked.Provider.IsWatched);

    /// <summary>Whether a label or a key keeps other clusters away, so that any node at the address of a seed may be joined.</summary>
    private bool IsAnyNodeWelcome => node.Options.Label.Length > 0 || node.Options.Keyring is not null;

    private IEnumerable<string> OfJoins => _ofJoins.Where(seed => IsRemembered(seed.Text, seed.Seen)).Select(seed => seed.Text);

    /// <summary>Remembers the seeds of a join: names for good, addresses as long as lost members after a member was last seen there.</summary>
    public void Remember(IReadOnlyList<string> seeds)
    {
        long now = node.Time.GetTimestamp();
        _ofJoins = [.. _ofJoins.Where(seed => IsRemembered(seed.Text, seed.Seen)).ExceptBy(seeds, seed => seed.Text)
            .Concat(seeds.Distinct(StringComparer.Ordinal).Where(IsUsable).Select(seed => (seed, now))).TakeLast(MaximumOfJoins)];
    }

    /// <summary>Remembers what to look for after a loss: the seeds of a successful join, or the members at their addresses.</summary>
    public void RememberSuccess(IReadOnlyList<string> seeds, IEnumerable<NodeAddress> addresses)
    {
        if (IsAnyNodeWelcome)
        {
            _ofSuccessfulJoins = [.. OfJoins.Intersect(_ofSuccessfulJoins.Concat(seeds), StringComparer.Ordinal)];
            return;
        }

        long now = node.Time.GetTimestamp();
        IEnumerable<Member> members = addresses.Select(address => FindLiveAt(address.EndPoint)).OfType<Member>();
        _reached = [.. members.Select(member => (Member: member, Seen: now)).Concat(_reached)
            .DistinctBy(reached => reached.Member.ListedEndPoint).Take(MaximumOfJoins)];
    }

    /// <summary>
    /// Finds the members at the addresses that this node was told to join through. From then on, each of these addresses stands for its
    /// member, unless a label or a key keeps other clusters away. Behind NAT, no member advertises the address; it remains a seed, whichever node
    /// answers there.
    /// </summary>
    public void Identify()
    {
        bool isAnyNode = IsAnyNodeWelcome;
        long now = node.Time.GetTimestamp();
        MemberSnapshot members = node.Table.Snapshot;
        foreach ((string seed, _) in _ofJoins)
        {
            if (AddressOf(seed) is { } endPoint && members.TryFind(endPoint, out Member? member))
            {
                _ofJoins = [.. _ofJoins.Where(other => other.Text != seed), .. isAnyNode ? [(seed, now)] : Array.Empty<(string, long)>()];
                _joinedThrough = isAnyNode
                    ? _joinedThrough
                    : [(member, now), .. _joinedThrough.Where(old => !old.Member.ListedEndPoint.Equals(endPoint)).Take(MaximumOfJoins - 1)];
            }
        }

        _joinedThrough = Refresh(_joinedThrough, now);
        _reached = Refresh(_reached, now);
    }

    /// <summary>Returns the members that this node joined through and that have failed or left, unless another has their address.</summary>
    public IEnumerable<Member> FindMissingMembers() => JoinedThrough.Concat(_reached.Select(reached => reached.Member))
        .Where(member => !IsLive(member.Name) && FindLiveAt(member.ListedEndPoint) is null)
        .DistinctBy(member => member.ListedAddress);

    /// <summary>Returns the seeds of successful joins, without the addresses of live members. Empty without a label or a key.</summary>
    public IEnumerable<string> FindUnknownOfJoins() => OfJoins.Intersect(_ofSuccessfulJoins, StringComparer.Ordinal).Where(IsUnknown);

    /// <summary>Returns whether a text is a seed, and has the node name that may be required.</summary>
    public bool IsUsable(string text) => SeedAddress.TryParse(text, DefaultPort, out SeedAddress? seed) && (seed.NodeName.Length > 0 || !node.Options.RequireNodeNames);

    /// <summary>Returns the current seeds, each once, and the failures of the provider. Some of the seeds may not be usable.</summary>
    public async ValueTask<(string[] Seeds, JoinFailure[] Failures)> AskAsync(CancellationToken cancellationToken)
    {
        (string[] provided, Exception[] failures) = await AskAsync(static _ => true, cancellationToken);
        foreach (Exception failure in failures)
        {
            node.Diagnostics.Metrics.PolicyFailed(nameof(GossipOptions.SeedProvider));
            if (node.Diagnostics.Throttle.Allows(LogCause.SeedsNotTold, out LeftOut leftOut))
            {
                node.Diagnostics.Log.SeedsNotTold(failure.Message, leftOut);
            }
        }

        return (
            [.. _configured.Union(OfJoins, StringComparer.Ordinal).Union(provided.Take(Maximum), StringComparer.Ordinal)],
            [.. failures.Select(failure => new JoinFailure(nameof(GossipOptions.SeedProvider), failure))]);
    }

    /// <summary>Returns the seeds that may be asked for every second, without the addresses of live members.</summary>
    public async ValueTask<string[]> FindUnknownAsync(CancellationToken cancellationToken)
    {
        (string[] watched, _) = await AskAsync(static provider => provider.IsWatched, cancellationToken);
        return [.. _configured.Union(watched.Take(Maximum), StringComparer.Ordinal).Where(IsUnknown)];
    }

    /// <summary>
    /// Returns whether watched providers have seeds that were not there the last time. It compares seeds, not files: a changed comment or a removed
    /// seed is not new, and it does not matter how a file was replaced. Failures are ignored, because the next attempt asks the same providers.
    /// </summary>
    public async ValueTask<bool> HasNewAsync(CancellationToken cancellationToken)
    {
        (string[] seeds, _) = await AskAsync(static provider => provider.IsWatched, cancellationToken);
        bool hasNew = !_watched.IsSupersetOf(seeds);
        _watched = [.. seeds];
        return hasNew;
    }

    /// <summary>
    /// Returns why a node that answered at an address is not a member, or <see langword="null"/> if it is this node itself.
    /// </summary>
    public JoinFailure? ExplainStranger(NodeAddress address)
    {
        bool isAllowed = node.Networks.Allows(address.EndPoint.Address);
        string? reason = !isAllowed ? $"The node answers, but its address is not in {nameof(GossipOptions.AllowedNetworks)}."
            : node.Table.Snapshot.Departed.FirstOrDefault(member => member.ListedEndPoint.Equals(address.EndPoint)) is { } departed ? $"'{departed.Name}' answers, but has left the cluster."
            : null;
        return reason is null ? null : new JoinFailure(address.ToString(), new TransportException(reason) { IsRefusal = !isAllowed });
    }

    private bool IsUnknown(string seed) => IsUsable(seed) && (AddressOf(seed) is not { } address || FindLiveAt(address) is null);

    private bool IsLive(string name) => node.Table.TryFind(name, out MemberRecord? record) && record.Current.IsLive;

    private Member? FindLiveAt(IPEndPoint endPoint) => node.Table.Snapshot.TryFind(endPoint, out Member? member) ? member : null;

    /// <summary>Forgets the members that have been gone for long, and notes that the live ones were seen now.</summary>
    private (Member Member, long Seen)[] Refresh(IReadOnlyList<(Member Member, long Seen)> members, long now) =>
        [.. members.Where(known => IsRemembered(known.Seen)).Select(known => IsLive(known.Member.Name) ? (known.Member, now) : known)];

    private bool IsRemembered(string seed, long seen) => AddressOf(seed) is null || IsRemembered(seen);

    /// <summary>A node that is alone forgets nothing: it may have been cut off for long.</summary>
    private bool IsRemembered(long seen) => node.Table.Snapshot.Count == 1 || node.Time.GetElapsedTime(seen) < node.Options.Limits.RememberLostMembers;

    /// <summary>Returns the address of a seed, or <see langword="null"/> if the seed is a name.</summary>
    private IPEndPoint? AddressOf(string text) =>
        SeedAddress.TryParse(text, DefaultPort, out SeedAddress? seed) && IPAddress.TryParse(seed.Host, out IPAddress? address)
            ? new IPEndPoint(NetworkAddresses.Canonical(address), seed.Port)
            : null;

    private async Task<(string[] Seeds, Exception[] Failures)> AskAsync(Predicate<ISeedProvider> isWanted, CancellationToken cancellationToken)
    {
        (IReadOnlyList<string>? Seeds, Exception? Failure)[] answers =
            await Task.WhenAll(_providers.Where(asked => isWanted(asked.Provider)).Select(asked => AskAsync(asked.Provider, asked.Calls, cancellationToken)));
        return ([.. answers.SelectMany(answer => answer.Seeds ?? []).OfType<string>()], [.. answers.Select(answer => answer.Failure).OfType<Exception>()]);
    }

    private async Task<(IReadOnlyList<string>? Seeds, Exception? Failure)> AskAsync(
        ISeedProvider provider, ApplicationCalls calls, CancellationToken cancellationToken)
    {
        try
        {
            return (await calls.RunAsync(provider.GetSeedsAsync, node.Options.StreamTimeout, cancellationToken), null);
        }
        catch (Exception exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (null, exception);
        }
    }
}
