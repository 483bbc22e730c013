using Gossip.Hosting;
using Gossip.Hosting.Order;
using Gossip.Hosting.Running;

namespace Gossip.ServiceDiscovery.Catalog;

/// <summary>
/// Keeps the catalog up to date with the cluster. A member that failed or left is removed immediately. A suspected member stays and
/// is marked, because most suspected members are alive.
/// </summary>
internal sealed class CatalogFeeder(IClusterAccessor accessor, ServiceCatalog catalog)
{
    /// <summary>Follows the members from the node's start, so that any service can call another in its own start.</summary>
    /// <param name="part">The part.</param>
    /// <param name="node">The node's host; <see langword="null"/> if the application runs the node, behind an accessor of its own.</param>
    public void AddSteps(HostedPart part, ClusterHost? node)
    {
        if (node is null)
        {
            part.On(HostStep.StartWork, Begin);
        }
        else
        {
            node.NodeStarted += Begin;
        }

        part.On(HostStep.StopWork, part.StopLoopsAsync);

        void Begin() => part.StartLoop("follows the services of the other members", FollowAsync);
    }

    private async Task FollowAsync(CancellationToken stoppingToken)
    {
        Cluster cluster = await accessor.WaitUntilStartedAsync(stoppingToken).ConfigureAwait(false);
        IAsyncEnumerator<NodeEvent> changes = cluster.WatchWithSuspicionsAsync(stoppingToken).GetAsyncEnumerator(stoppingToken);
        await using (changes.ConfigureAwait(false))
        {
            for (bool isFirst = true; ; isFirst = false)
            {
                ValueTask<bool> next = changes.MoveNextAsync();
                if (!next.IsCompleted)
                {
                    // No more events for now: publish the collected changes together.
                    catalog.Publish();
                }

                if (!await next.ConfigureAwait(false))
                {
                    return;
                }

                if (isFirst)
                {
                    // A watch names only the live members. Others may have gone before a restart of this loop.
                    catalog.RemoveAllBut(cluster.Members.Select(member => member.Name));
                }

                Apply(changes.Current);
            }
        }
    }

    private void Apply(NodeEvent change)
    {
        switch (change)
        {
            case MemberJoined or MemberUpdated or MemberSuspected or MemberRefuted:
                Member member = change.Member;
                catalog.Set(member.Name, member.EndPoint.Address, ServiceRecord.Read(member.Metadata.Span), member.State == MemberState.Suspect);
                break;
            case MemberLeft or MemberFailed:
                catalog.Remove(change.Member.Name);
                break;
        }
    }
}
