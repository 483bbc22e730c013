using System.Net;
using Gossip.Addresses;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Transports;

namespace Gossip.Joining;

/// <summary>
/// Replaces a provisional guess, which a node makes if it starts before its network. As long as a seed, a registry or a member is known
/// to be on another machine, the node keeps guessing, since the right interface may come up last. The loop ends once a member on another
/// machine has the address. A cluster on one machine keeps its first guess.
/// </summary>
internal sealed class ProvisionalAddress(NodeContext node, AddressWatch watch, KnownSeeds seeds, Joiner joiner, MemberFinder finder)
{
    /// <summary>The time between two looks at the machine.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    /// <summary>How long a look waits for the names of seeds, so that one that hangs does not hold up the others.</summary>
    private static readonly TimeSpan s_lookupTime = TimeSpan.FromSeconds(10);

    private bool IsOnLoopback => IPAddress.IsLoopback(node.Local.EndPoint.Address);

    private bool IsAnotherMachineListed =>
        CombinedSeedProvider.PartsOf(node.Options.SeedProvider).OfType<IMachineList>().Any(list => list.HasAnotherMachine);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        do
        {
            await node.Time.DelayAsync(s_interval, cancellationToken);
        }
        while (!node.Local.IsLeaving && !await TrySettleAsync(cancellationToken));
    }

    /// <returns>Whether the address is no longer provisional.</returns>
    private async Task<bool> TrySettleAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<MachineAddress> machine = await Aside.CallAsync(node.Options.Machine.ListAddresses);
        IPAddress best = watch.Rule.AtStart(machine).Address;
        if (best.Equals(node.Local.EndPoint.Address) && watch.Rule.IsProvisional(best, machine))
        {
            return false; // the machine has nothing better yet, so the seeds need not be asked
        }

        IPEndPoint[] others = MembersElsewhere(machine) is [] ? await FindSeedsElsewhereAsync(machine, cancellationToken) : [];
        Member[] members = MembersElsewhere(machine);
        if (members.Length > 0)
        {
            others = [.. members.Select(member => member.ListedEndPoint)];
        }
        else if (others.Length == 0 && !IsAnotherMachineListed)
        {
            return false;
        }

        IPEndPoint before = node.Local.EndPoint;
        IPEndPoint guess = watch.Rule.WhileProvisional(before, machine, watch.SourcesTowards(others));
        bool isInUse = members.Length > 0 && !IsOnLoopback;
        if (guess.Equals(before))
        {
            return isInUse;
        }

        if (isInUse && await watch.WorksAsync(members, cancellationToken))
        {
            return true;
        }

        await watch.MoveAsync(guess, isFormerKnown: node.Table.Snapshot.KnownCount > 1);
        finder.LookForSeeds(); // without a network, the waits between attempts have grown
        return false;
    }

    private Member[] MembersElsewhere(IReadOnlyList<MachineAddress> machine) =>
        [.. watch.Others.Where(member => AddressRule.IsElsewhere(member.ListedEndPoint, machine)).Take(AddressWatch.MostOthers)];

    private async Task<IPEndPoint[]> FindSeedsElsewhereAsync(IReadOnlyList<MachineAddress> machine, CancellationToken cancellationToken)
    {
        (string[] all, _) = await seeds.AskAsync(SeedSearch.Alone, cancellationToken);
        using LinkedTimeout deadline = node.Time.CreateTimeout(s_lookupTime, cancellationToken);
        IEnumerable<NodeAddress>[] found = await Task.WhenAll(all.Where(seeds.IsUsable).Select(seed => ResolveAsync(seed, deadline.Token)));
        cancellationToken.ThrowIfCancellationRequested();
        IEnumerable<IPEndPoint> endPoints = found.SelectMany(addresses => addresses).Select(address => address.EndPoint);
        return [.. endPoints.Where(endPoint => AddressRule.IsElsewhere(endPoint, machine)).Take(AddressWatch.MostOthers)];
    }

    private async Task<IEnumerable<NodeAddress>> ResolveAsync(string seed, CancellationToken cancellationToken)
    {
        try
        {
            return await joiner.ResolveAsync(seed, cancellationToken);
        }
        catch (Exception exception) when (exception is TransportException or OperationCanceledException)
        {
            return []; // the search for members reports it
        }
    }
}

/// <summary>A seed provider that knows the machines of its seeds. Nodes that advertise loopback cannot be told apart by address.</summary>
internal interface IMachineList
{
    /// <summary>Whether it lists a running node on another machine that is not a member.</summary>
    bool HasAnotherMachine { get; }
}
