using System.Net;
using Gossip.Messaging;

namespace Gossip.DashboardBench;

/// <summary>The measured process.</summary>
internal static class Node
{
    /// <summary>Prints the address of its page. Then answers each line of input with its processor time, in microseconds.</summary>
    public static async Task RunAsync(int members, string seed)
    {
        await using Cluster cluster = await StartClusterAsync("node");
        await cluster.JoinAsync([seed]);
        await using Messenger messenger = Messenger.Start(cluster);

        WebApplicationBuilder builder = WebApplication.CreateBuilder(["--environment", Environments.Development, "--urls", "http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        await using WebApplication app = builder.Build();
        app.MapGossip("/", new LargeCluster(members, messenger, cluster.Members.Single(member => member.Name != cluster.LocalMember.Name)));
        await app.StartAsync();

        Console.WriteLine(app.Urls.Single());
        while (await Console.In.ReadLineAsync() is not null)
        {
            Console.WriteLine(Environment.CpuUsage.TotalTime.TotalMicroseconds);
        }
    }

    public static Task<Cluster> StartClusterAsync(string name) =>
        Cluster.StartAsync(GossipOptions.Lan() with { NodeName = name, BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] });
}
