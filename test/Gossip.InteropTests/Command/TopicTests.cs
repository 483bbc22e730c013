using Gossip.InteropTests.Processes;

namespace Gossip.InteropTests.Command;

/// <summary>Agents as processes that publish to each other.</summary>
[Category("Long")]
internal sealed class TopicTests : ClusterTest
{
    private const int Messages = 2000;

    [Test]
    public async Task Agents_lose_no_message_of_each_other_when_one_is_killed([Values(0, 2)] int killed)
    {
        GossipAgent[] agents = await StartAgentsAsync(3);
        await SubscribeAsync(agents);
        GossipAgent[] others = [.. agents.Where(agent => agent != agents[killed])];

        await PublishAsync(agents, 0, Messages / 2);
        await Task.WhenAll(PublishAsync(others, Messages / 2, Messages), agents[killed].Process.KillAsync());

        await AllArriveInOrderAsync(others);
    }

    [Test]
    [NonParallelizable] // memberlist logs an error if an agent is slow, as it is while dozens start
    [RequiresPeer("serf")]
    public async Task Serf_and_memberlist_peers_get_nothing_of_topics_and_maps()
    {
        (GossipAgent[] agents, SerfAgent serf, MemberlistPeer peer) = await StartAgentsAmongPeersAsync(3);
        await SubscribeAsync(agents);

        await agents[0].Process.WriteLineAsync("set colour green");
        await PublishAsync(agents, 0, Messages);

        await AllArriveInOrderAsync(agents);
        Assert.That(peer.Events.ToList(), Has.None.Property(nameof(AgentEvent.Kind)).EqualTo("message"));
        Assert.That(peer.Process.Errors.ToList(), Has.None.Contains("[ERR]"));
        Assert.That(serf.Process.Output.ToList(), Has.None.Contains("[ERR]"));
    }

    private static async Task SubscribeAsync(GossipAgent[] agents)
    {
        foreach (GossipAgent agent in agents)
        {
            await agent.Process.WriteLineAsync("subscribe numbers");
            await agent.Process.WriteLineAsync("subscribe hello");
        }

        // A subscription does not wait for a slow member. Links are ordered, so a member whose greeting arrives knows the first subscription too.
        await Eventually.Async(async () =>
        {
            await Task.WhenAll(agents.Select(agent => agent.Process.WriteLineAsync("publish hello hello")));
            return agents.All(agent => agent.Events.ToList().Where(line => line.Content == "hello").DistinctBy(line => line.From).Count() == agents.Length);
        });
    }

    private static async Task PublishAsync(GossipAgent[] agents, int first, int end)
    {
        for (int number = first; number < end; number++)
        {
            await Task.WhenAll(agents.Select(agent => agent.Process.WriteLineAsync($"publish numbers {number}")));
        }
    }

    private static async Task AllArriveInOrderAsync(GossipAgent[] agents)
    {
        string[] expected = [.. Enumerable.Range(0, Messages).Select(number => $"{number}")];
        foreach ((GossipAgent subscriber, GossipAgent publisher) in agents.SelectMany(subscriber => agents.Select(publisher => (subscriber, publisher))))
        {
            bool IsOfPublisher(AgentEvent line) => line.Kind == "published" && line.Topic == "numbers" && line.From == publisher.Name;

            await subscriber.Events.WaitForAsync(
                line => IsOfPublisher(line) && line.Content == expected[^1], Soon, $"{subscriber.Name} gets the last message of {publisher.Name}");
            Assert.That(subscriber.Events.ToList().Where(IsOfPublisher).Select(line => line.Content), Is.EqualTo(expected));
        }
    }
}
