using System.CommandLine;
using Gossip.ClusterBench.Acks;
using Gossip.ClusterBench.Broadcasts;
using Gossip.ClusterBench.Clusters;
using Gossip.ClusterBench.Machines;
using Gossip.ClusterBench.Messages;
using Gossip.ClusterBench.News;
using Gossip.ClusterBench.Pauses;

// Without the parser, whose memory would count as the node's.
if (args is ["member", string address, string seed])
{
    await MachineNode.RunAsync(address, seed);
    return 0;
}

RootCommand root = ClusterCommand.Create("Gossip, with the LAN preset,", static () => new NodeGroup());
root.Add(AckCommands.Load());
root.Add(AckCommands.Node());
root.Add(MachinesCommand.Create());
root.Add(NewsCommand.Create());
root.Add(SteadyCommand.Create());
root.Add(BroadcastsCommand.Create());
root.Add(SlowReaderCommand.Create());
root.Add(ReliableCommand.Create());
root.Add(PauseCommand.Create());
root.Add(HostCommand.Create());
return await root.Parse(args).InvokeAsync();
