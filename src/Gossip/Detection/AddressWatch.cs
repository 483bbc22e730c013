using System.Net;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Transports;

namespace Gossip.Detection;

/// <summary>
/// Finds this node's address in its first connection with another node. Then notices that the address has changed while it runs: with a new lease, in another network, or on another host. It looks when a ping was
/// not answered, before it starts a push/pull, and before a lone node answers one.
/// That costs a node in a healthy cluster almost nothing. If other members suspect this node,
/// or answer it only over streams, its address is compared with the one from which this machine reaches them: of several addresses, the one chosen
/// first may be unreachable. After a suspicion, a name that this node advertises is also resolved again.
/// </summary>
internal sealed class AddressWatch(NodeContext node, ITransport transport, MembershipMailbox mailbox, Errands errands)
{
    /// <summary>The maximum number of members that are used to find the address from which this machine reaches them.</summary>
    private const int MostOthers = 8;

    private IPEndPoint? _configured = (IPEndPoint?)node.Options.AdvertiseEndPoint;
    private int _accusations;
    private bool _isResolving;
    private Task? _adopting;
    private Task _moving = Task.CompletedTask;

    /// <summary>Whether there is no other live member. Then no ping can fail, so only a push/pull checks the address.</summary>
    public bool IsAlone => node.Table.Snapshot.Count <= 1;

    /// <summary>The rule for the present settings: a name may resolve differently, and the node may listen on one more address.</summary>
    public AddressRule Rule => new(node.Options, _configured, transport.LocalEndPoints);

    /// <summary>
    /// Advertises the local address of the first connection with another node, whichever of the two has opened it. The address from the start is a
    /// guess, and no other node knows it yet. A configured address stays.
    /// </summary>
    /// <returns>A task that completes when the member table has the address.</returns>
    public Task MeetAsync(Stream connection)
    {
        if (_adopting is null && _configured is null && node.Table.Snapshot.KnownCount == 1
            && connection.LocalAddress() is { } local && !IPAddress.IsLoopback(NetworkAddresses.Canonical(local)))
        {
            TaskCompletionSource done = Completions.New();
            _adopting = done.Task;
            IPEndPoint seen = Rule.AtFirstConnection(node.Local.EndPoint, local);
            mailbox.Post(new MembershipCommand.Move(seen, done, IsFormerKnown: false));
        }

        return _adopting ?? Task.CompletedTask;
    }

    /// <summary>Like <see cref="Look"/>, and waits until the member table has the address.</summary>
    public Task LookAsync(IPEndPoint other)
    {
        Look(other);
        return _moving;
    }

    /// <summary>Advertises the current address if the advertised one is no longer this node's. A configured address stays.</summary>
    /// <param name="other">A node that this node wants to reach.</param>
    /// <param name="getsNoPackets">Whether members answer only over streams. Their suspicions do not arrive either then.</param>
    public void Look(IPEndPoint other, bool getsNoPackets = false)
    {
        try
        {
            IPEndPoint before = node.Local.EndPoint;
            bool isAccused = node.Local.Accusations != _accusations, isDoubted = !IsAlone && (isAccused || getsNoPackets);
            _accusations = node.Local.Accusations;
            IEnumerable<Member> members = node.Table.Snapshot.Where(member => !node.Local.Is(member.Name)).Take(MostOthers);
            IPEndPoint present = Choose(isDoubted ? members.Select(member => member.ListedEndPoint) : [other], isDoubted);
            if (!present.Equals(before))
            {
                TaskCompletionSource done = Completions.New();
                _moving = done.Task;
                mailbox.Post(new MembershipCommand.Move(present, done));
            }

            if (isAccused && !_isResolving && node.Options.ResolveAdvertised is { } resolve)
            {
                _isResolving = true;
                errands.Start("resolving the advertised name", stopping => ResolveAsync(resolve, other, stopping));
            }
        }
        catch (Exception exception)
        {
            node.Diagnostics.PartFailed("checking this node's address", exception);
        }
    }

    private IPEndPoint Choose(IEnumerable<IPEndPoint> others, bool isDoubted)
    {
        AddressRule rule = Rule;
        return rule.Later(node.Local.EndPoint, rule.Guesses ? Observe(others, isDoubted) : AddressFacts.None);
    }

    private AddressFacts Observe(IEnumerable<IPEndPoint> others, bool isDoubted)
    {
        IMachine machine = node.Options.Machine;
        return new AddressFacts(machine.Has(node.Local.EndPoint.Address), isDoubted, [.. others.Select(machine.SourceTowards).OfType<IPAddress>()]);
    }

    private async Task ResolveAsync(Func<CancellationToken, Task<IPEndPoint>> resolve, IPEndPoint other, CancellationToken cancellationToken)
    {
        try
        {
            _configured = await resolve(cancellationToken);
            Look(other);
        }
        catch (TransportException)
        {
            return; // the old address stays
        }
        finally
        {
            _isResolving = false;
        }
    }
}
