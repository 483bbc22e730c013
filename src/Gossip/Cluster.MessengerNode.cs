using Gossip.Links;

namespace Gossip;

/// <content>What a messenger uses of the node.</content>
public sealed partial class Cluster
{
    /// <summary>The node, as a messenger sees it.</summary>
    internal IMessengerNode AsMessengerNode() => new MessengerNode(this);

    private sealed class MessengerNode(Cluster cluster) : IMessengerNode
    {
        private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(0.1);
        private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

        public Cluster Cluster => cluster;

        public GossipOptions Options => cluster.Context.Options;

        public TaskScheduler Scheduler => Options.Scheduler;

        public int? RandomSeed => Options.RandomSeed;

        public bool SetHasMessenger(bool value) => cluster.Links.SetHasMessenger(value);

        public Task WaitForFirstSearchAsync(CancellationToken cancellationToken) =>
            cluster.RunAsync(cluster._node.Joining.Status.WaitForFirstSearchAsync, cancellationToken);

        public Task KeepLinkAsync(string member, Func<Member, IDataLink, Task> use, Action foundForeign, CancellationToken cancellationToken) =>
            cluster.KeepLinkAsync(
                member, new LinkUse(link => use(link.Member, link), foundForeign, ShortestPause, LongestPause) { IntroducesNode = true }, cancellationToken);

        public Task<string[]> FindLostAsync() => cluster._host.RunAsync(
            () => Task.FromResult(cluster._node.Membership.Absent.FindLost(cluster.Members).Select(member => member.Address.Name).ToArray()));

        public void PartFailed(string part, Exception exception) => cluster.Context.Diagnostics.PartFailed(part, exception);

        public void PolicyFailed(string policy, Exception exception) => cluster.Context.Diagnostics.PolicyFailed(policy, exception);
    }
}
