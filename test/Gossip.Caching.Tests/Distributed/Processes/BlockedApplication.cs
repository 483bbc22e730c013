using System.Net;
using Gossip.Messaging;

namespace Gossip.Caching.Tests.Distributed.Processes;

/// <summary>
/// A program with a map with confirmed writes that blocks every thread of its pool for good. A thread of its own then writes each line of the input,
/// and prints what it has replaced.
/// </summary>
internal static class BlockedApplication
{
    /// <param name="args">The name of the node, and its seeds.</param>
    public static async Task RunAsync(string[] args)
    {
        Cluster cluster = await Cluster.StartAsync(new GossipOptions { NodeName = args[0], BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)], Seeds = args[1..] });
        var messenger = Messenger.Start(cluster);
        ReplicatedMap<string> map = messenger.Map<string>("map", new ReplicatedMapOptions { ConfirmWrites = true, CatchUpTimeout = Patience.Limit });
        await messenger.WaitUntilReadyAsync();
        await map.SetAsync(args[0], "first");
        new Thread(() => Serve(map, cluster)).Start();
    }

    private static void Serve(ReplicatedMap<string> map, Cluster cluster)
    {
        ThreadPool.SetMaxThreads(Environment.ProcessorCount, Environment.ProcessorCount);
        using var blocked = new CountdownEvent(Environment.ProcessorCount);
        for (int i = 0; i < Environment.ProcessorCount; i++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                blocked.Signal();
                Thread.Sleep(Timeout.Infinite);
            });
        }

        blocked.Wait();
        Console.WriteLine($"blocked {cluster.LocalMember.EndPoint}");
        for (int number = 1; Console.ReadLine() is { } value; number++)
        {
            string? before = map.Read("key").Value;
            map.SetAsync("key", value).AsTask().Wait();
            Console.WriteLine($"{number}: {before} became {value}");
        }
    }
}
