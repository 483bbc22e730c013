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
        GossipAgent[] agents = await StartSubscribersAsync();
        GossipAgent[] others = [.. agents.Where(agent => agent != agents[killed])];

        await PublishAsync(agents, 0, Messages / 2);
        await Task.WhenAll(PublishAsync(others, Messages / 2, Messages), agents[killed].Process.KillAsync());

        await AllArriveInOrderAsync(others);
    }

    [Test]
    [RequiresPeer("serf")]
    public async Task Serf_and_memberlist_peers_get_nothing_of_topics_and_maps()
    {
        SerfAgent serf = await StartSerfAsync("serf");
        MemberlistPeer peer = await StartPeerAsync("peer", "--join", serf.Address);
        GossipAgent[] agents = await StartSubscribersAsync("--join", serf.Address);
        await Task.WhenAll(agents.Select(agent => agent.WaitForAsync("joined", peer.Name, Soon)));

        await agents[0].Process.WriteLineAsync("set colour green");
        await PublishAsync(agents, 0, Messages);

        await AllArriveInOrderAsync(agents);
        Assert.That(peer.Events.ToList(), Has.None.Property(nameof(AgentEvent.Kind)).EqualTo("message"));
        Assert.That(peer.Process.Errors.ToList(), Has.None.Contains("[ERR]"));
        Assert.That(serf.Process.Output.ToList(), Has.None.Contains("[ERR]"));
    }

    private async Task<GossipAgent[]> StartSubscribersAsync(params string[] options)
    {
        GossipAgent first = await StartAgentAsync("agent-0", options);
        GossipAgent[] agents = [first, await StartAgentAsync("agent-1", "--join", first.Address), await StartAgentAsync("agent-2", "--join", first.Address)];
        foreach (GossipAgent agent in agents)
        {
            await Task.WhenAll(agents.Where(other => other != agent).Select(other => agent.WaitForAsync("joined", other.Name, Soon)));
            await agent.Process.WriteLineAsync("subscribe numbers");
            await agent.AskAsync("health", "health"); // answered once the subscription is known
        }

        return agents;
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
            bool IsOfPublisher(AgentEvent line) => line.Kind == "published" && line.From == publisher.Name;

            await subscriber.Events.WaitForAsync(
                line => IsOfPublisher(line) && line.Content == expected[^1], Soon, $"{subscriber.Name} gets the last message of {publisher.Name}");
            Assert.That(subscriber.Events.ToList().Where(IsOfPublisher).Select(line => line.Content), Is.EqualTo(expected));
        }
    }
}
