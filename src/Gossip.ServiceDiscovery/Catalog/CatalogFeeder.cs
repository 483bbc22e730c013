using Gossip.Hosting;
using Gossip.Hosting.Order;

namespace Gossip.ServiceDiscovery.Catalog;

/// <summary>
/// Keeps the catalog up to date with the cluster. A member that failed or left is removed immediately. A suspected member stays and
/// is marked, because most suspected members are alive.
/// </summary>
internal sealed class CatalogFeeder(IClusterAccessor accessor, ServiceCatalog catalog)
{
    public void AddSteps(HostedPart part)
    {
        part.On(HostStep.StartWork, () => part.StartLoop("follows the services of the other members", FollowAsync));
        part.On(HostStep.StopWork, part.StopLoopsAsync);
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
