using Gossip.InteropTests.Processes;

namespace Gossip.InteropTests.Serf;

/// <summary>Serf sends a query or an event to a few members, and relies on each of them to relay it.</summary>
[RequiresPeer("serf")]
[Category("Long")]
internal sealed class QueryTests : ClusterTest
{
    /// <summary>Random gossip can miss an agent, also among Serf agents alone. Without relays, about half of them are missed.</summary>
    [Test]
    public async Task Queries_and_events_reach_the_other_agent_through_nodes_that_relay()
    {
        const int Count = 10;
        SerfAgent[] agents = await Task.WhenAll(StartSerfAsync("sender"), StartSerfAsync("receiver"));
        await agents[1].JoinAsync(agents[0]);
        for (int number = 0; number < 6; number++)
        {
            GossipNode node = await StartNodeAsync($"{UniqueName}-{number}", options => options with { MessageRelay = new RelayOnce() });
            await node.JoinAsync(agents[0]);
            await SeeEachOtherAsync(node, agents[1]);
        }

        for (int number = 0; number < Count; number++)
        {
            await agents[0].CommandAsync("event", "-coalesce=false", $"sample{number}");
            await agents[0].CommandAsync("query", "-timeout=500ms", "-no-ack", $"sample{number}");
        }

        await Eventually.Async(() => Received("query") >= Count - 2 && Received("user-event") >= Count - 2, Soon, "nearly all arrive");

        int Received(string kind) =>
            agents[1].Process.Output.ToList().Count(line => line.Contains($"Received event: {kind}: sample", StringComparison.Ordinal));
    }
}
