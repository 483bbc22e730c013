namespace Gossip.Tests.Documentation.Samples;

/// <summary>Messages of the application.</summary>
internal static class MessageSamples
{
    public static async Task ReceiveAsync(Cluster cluster, Action<string, ReadOnlyMemory<byte>> handle, CancellationToken cancellationToken)
    {
        #region receive
        await foreach (UserMessage message in cluster.ReceiveAsync(cancellationToken))
        {
            string from = cluster.Members.TryFind(message.Source, out Member? sender) ? sender.Name : $"{message.Source}";
            handle(from, message.Payload);
        }
        #endregion
    }

    public static void Replace(Cluster cluster)
    {
        #region replace broadcasts
        // The first byte names the subject.
        cluster.Broadcasts.Replaces = (added, queued) => added[0] == queued[0];
        #endregion
    }

    public static async Task<(BroadcastOutcome Older, BroadcastOutcome Newer)> BroadcastAsync(GossipOptions options, CancellationToken cancellationToken)
    {
        #region broadcast
        // Members pass on what they hear once, so that it reaches everyone in a cluster of any size.
        await using Cluster cluster = await Cluster.StartAsync(options with { MessageRelay = new RelayOnce() }, cancellationToken);
        await cluster.JoinAsync(["10.0.0.5"], cancellationToken);

        Task<BroadcastOutcome> older = cluster.BroadcastAsync("users v1 is stale"u8.ToArray(), key: "users", cancellationToken);
        Task<BroadcastOutcome> newer = cluster.BroadcastAsync("users v2 is stale"u8.ToArray(), key: "users", cancellationToken);
        Console.WriteLine($"{await older}, {await newer}, {cluster.Broadcasts.Count} on their way");
        #endregion
        return (await older, await newer);
    }
}
