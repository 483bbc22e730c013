using Gossip.Scheduling;

namespace Gossip.Messaging.Links;

/// <content>
/// The search for other instances, where it finds one that drains. That one is no member, so the node goes on waiting for silent seeds.
/// It ends within seconds, and may have the only copy of the data.
/// </content>
internal sealed partial class Mesh
{
    /// <summary>Unless a seed is silent, the node's own search ends within this time, with the answers of all seeds.</summary>
    private static readonly TimeSpan TimeForOtherSeeds = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until the node has joined others or tried its seeds, or is linked with an instance that drains.</summary>
    public async Task WaitForFirstSearchAsync(CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] waits = [context.Node.WaitForFirstSearchAsync(over.Token), WaitForPredecessorAsync(over.Token)];
        Task first = await Task.WhenAny(waits);
        over.Cancel();
        try
        {
            await Task.WhenAll(waits);
        }
        catch (OperationCanceledException)
        {
            await first; // throws only if the caller has cancelled
        }

        InviteDraining();
    }

    private async Task WaitForPredecessorAsync(CancellationToken cancellationToken) =>
        await peers.Changes.UntilAsync(() => peers.Connections.Any(IsPredecessor), cancellationToken);

    /// <summary>Like a member, it has told which other instances it knows.</summary>
    private bool IsPredecessor(Connection connection) =>
        connection is { IsSettled: true, Peer: { IsOfApplication: true, Contact.IsNew: false } } && HasLeft(connection.Member.Name);

    /// <summary>The node refuses the link of an instance that drains until that is a guest.</summary>
    private async Task FollowDrainingAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await context.Node.WaitForDrainingAsync(cancellationToken);
            await context.Time.DelayAsync(TimeForOtherSeeds, cancellationToken);
            InviteDraining();
        }
    }
}
