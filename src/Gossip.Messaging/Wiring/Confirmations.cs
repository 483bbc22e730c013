using Gossip.Messaging.Links;
using Gossip.Messaging.Requests;

namespace Gossip.Messaging.Wiring;

/// <summary>
/// Finds out whether peers have handled what this messenger has sent. Connections are ordered, so the answer to any request confirms everything
/// before it. That works with peers of every version.
/// </summary>
internal sealed class Confirmations(MessengerContext context, Peers peers, Mesh mesh, RequestExchange requests)
{
    /// <summary>Waits until each peer has handled everything so far, or the token is cancelled.</summary>
    /// <param name="isLast">Whether this is the last chance, so that peers which are given up are waited for too.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>What has not been confirmed; <see langword="null"/> if all is well.</returns>
    public async Task<FlushFailedException?> ConfirmAllAsync(bool isLast, CancellationToken cancellationToken)
    {
        string[] unsettled = mesh.FindUnsettled();

        // A peer that is linked now must not wait for a member that is not.
        Peer[] known = [.. peers.All.Where(peer => peer.End is null)];
        Task<bool[]> first = Task.WhenAll(known.Select(peer =>
            !isLast && peer.IsGivenUp(context.Time, context.Cluster)
                ? Task.FromResult(false)
                : ConfirmAsync(peer, isLast, cancellationToken)));
        await TryAsync(() => mesh.WaitForMembersAsync(cancellationToken));
        Peer[] later = [.. peers.All.Where(peer => peer.End is null).Except(known)];
        bool[] confirmed = [.. await first, .. await Task.WhenAll(later.Select(peer => ConfirmAsync(peer, isLast, cancellationToken)))];

        // A process that has restarted meanwhile has not got what went to the former one.
        Peer[] former = [.. known, .. later];
        Peer[] restarted = [.. peers.All.Except(former).Where(peer => peer.End is null && former.Any(other => other.Member.Name == peer.Member.Name))];
        confirmed = [.. confirmed, .. await Task.WhenAll(restarted.Select(peer => ConfirmAsync(peer, isLast, cancellationToken)))];

        ILookup<bool, string> asked = former.Concat(restarted).Index().ToLookup(peer => confirmed[peer.Index], peer => peer.Item.Member.Name);
        string[] missing = [.. asked[false].Union(mesh.FindUnsettled().Intersect(unsettled).Except(asked[true]))];
        return missing.Length > 0 || MayHaveMissedAll() ? new FlushFailedException(missing) : null;
    }

    /// <summary>Returns whether no seed has answered, and others may be running. One that drains is a peer, but no member.</summary>
    private bool MayHaveMissedAll()
    {
        bool hasMetAnother = mesh.HasHadMembers || peers.All.Count > 0;
        bool isOnlyOne = context.Options.Registry is { IsListed: true } registry && !registry.OtherLiveInstances.Any();
        return context.Cluster.JoinState == JoinState.Joining && !hasMetAnother && !isOnlyOne;
    }

    private async Task<bool> ConfirmAsync(Peer peer, bool isLast, CancellationToken cancellationToken)
    {
        bool isConfirmed = false;
        await TryAsync(async () =>
        {
            while (!isConfirmed)
            {
                await peers.Changes.UntilAsync(() => peer.Connection is { } next ? next.IsSettled : !MayReturn(peer), cancellationToken);
                if (peer.Connection is not { } connection)
                {
                    return;
                }

                // The first round trip lets the peer say what it lacks.
                await requests.RoundTripAsync(connection, cancellationToken);
                await peers.Changes.UntilAsync(() => peer.Connection != connection || peers.HasSentAll(connection), cancellationToken);
                isConfirmed = await requests.RoundTripAsync(connection, cancellationToken);
                if (isLast)
                {
                    // A newcomer fetches from one member first, so it may have asked this one only now.
                    isConfirmed &= peers.HasSentAll(connection);
                }
            }
        });

        // A process that has ended needs nothing.
        return isConfirmed || peer.End is PeerEnd.Goodbye or PeerEnd.Crashed;
    }

    private bool MayReturn(Peer peer) => peer.End is null && mesh.MayLink(peer.Member.Name);

    private static async Task TryAsync(Func<Task> wait)
    {
        try
        {
            await wait();
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            return; // the caller reports what is missing
        }
    }
}
