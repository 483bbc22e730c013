using System.Net;
using Gossip.Hosting.Running;

namespace Gossip.Hosting.Registry;

/// <summary>The latest result of the registry, as seeds for the node and as readiness for the health check. It never calls the store.</summary>
internal sealed class RegistryView(ClusterAccessor accessor) : ISeedProvider, IClusterReadiness
{
    private const int MostInstancesNamed = 5;

    private readonly TaskCompletionSource _firstRound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Round _latest = new([], "This instance has not yet registered itself and read the registry.");
    private volatile bool _hasJoined;

    /// <inheritdoc />
    public bool IsWatched => true;

    /// <summary>Whether the node takes seeds from here.</summary>
    public bool IsUsed { get; set; }

    /// <summary>Whether the registry has a say in readiness.</summary>
    public bool GuardsReadiness { get; set; }

    /// <summary>
    /// An instance that has never joined is not ready while one that registered before it is alive, or while it cannot know that. Instances that
    /// came later do not count: a newcomer behind a firewall must not make the first instance unready.
    /// </summary>
    public string? NotReadyReason
    {
        get
        {
            Round round = _latest;
            return !GuardsReadiness || accessor.Current is not { } cluster || HasJoined(cluster)
                ? null
                : round.Incomplete ?? (round.Alive.Any(other => other.IsElder) ? Explain(cluster, round.Alive) : null);
        }
    }

    /// <summary>Returns the live instances that the node does not know. Once it has members, it heals through these.</summary>
    public async ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
    {
        await _firstRound.Task.WaitAsync(cancellationToken);
        MemberSnapshot members = accessor.Members;
        HashSet<(string, IPEndPoint)> known =
            [.. members.Concat(members.Departed.Where(member => member.State == MemberState.Left)).Select(member => (member.Name, member.EndPoint))];
        return
        [
            .. from other in _latest.Alive
               let entry = other.Row.Entry!
               where !known.Contains((entry.Name, entry.EndPoint))
               select SeedOf(entry),
        ];
    }

    /// <summary>Sets the result of a round.</summary>
    /// <param name="cluster">The node.</param>
    /// <param name="alive">The other instances that are alive.</param>
    /// <param name="incomplete">Why there may be more of them, or <see langword="null"/>.</param>
    public void Publish(Cluster cluster, Sighting[] alive, string? incomplete)
    {
        _ = HasJoined(cluster); // departed members are forgotten after a while
        _latest = new Round(alive, incomplete);
        _firstRound.TrySetResult();
    }

    /// <summary>Says which instances this one does not reach, why, and what to check.</summary>
    public string Explain(Cluster cluster, Sighting[] alive)
    {
        IEnumerable<string> reasons = alive.Take(MostInstancesNamed).Select(other => $"{other.Row.Entry!.EndPoint}: {WhyNot(cluster, other.Row.Entry).TrimEnd('.')}");
        return $"{(alive.Length == 1 ? "1 other instance is" : $"{alive.Length} other instances are")} registered, and this one reaches none. "
            + $"{string.Join("; ", reasons)}{(alive.Length > MostInstancesNamed ? $"; and {alive.Length - MostInstancesNamed} more" : "")}. "
            + $"Open these ports and this instance's, {cluster.LocalMember.EndPoint}, between the instances, for TCP and if possible UDP. "
            + "If an address is not one that other instances can reach, set AdvertiseEndPoint there. All need the same Keys. "
            + "If the instances belong to another deployment, give each its own ClusterName.";
    }

    private string WhyNot(Cluster cluster, RegistryEntry entry)
    {
        string seed = SeedOf(entry);
        return entry.EndPoint.Equals(cluster.LocalMember.EndPoint)
            ? "This instance advertises the same address"
            : cluster.JoinFailures.FirstOrDefault(failure => failure.Address == seed)?.Error.Message ?? "No answer so far";
    }

    /// <summary>
    /// With the name, because the address may belong to a node of another deployment by now. Without it if a seed cannot contain it, or if it is this
    /// node's own: the node would skip the seed, and not find the conflict.
    /// </summary>
    private string SeedOf(RegistryEntry entry) =>
        entry.Name.Contains('/', StringComparison.Ordinal) || char.IsWhiteSpace(entry.Name[0]) || entry.Name == accessor.LocalMember?.Name
            ? entry.EndPoint.ToString()
            : $"{entry.Name}/{entry.EndPoint}";

    private bool HasJoined(Cluster cluster)
    {
        MemberSnapshot members = cluster.Members;
        if (members.Count > 1 || members.Departed.Any())
        {
            _hasJoined = true;
        }

        return _hasJoined;
    }

    private sealed record Round(Sighting[] Alive, string? Incomplete);
}
