// Registers in the folder "registry-1" and in a database there, and ends without a stop. See ../README.md.
using System.Diagnostics;
using System.Net;
using Microsoft.Data.Sqlite;

Directory.CreateDirectory("registry-1");
foreach (bool isDatabase in new[] { false, true })
{
    HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
    Gossip.Hosting.GossipBuilder gossip = builder.Services.AddGossip(options =>
    {
        options.NodeName = "größe \"2\" 🍵";
        options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
        options.AdvertiseEndPoint = IPEndPoint.Parse("10.0.0.2:7946");
    }).ConfigureHosting(hosting => (hosting.ClusterName, hosting.Registry) = ("shop", "./registry-1"));
    if (isDatabase)
    {
        gossip.UseRegistry(_ => SqliteFactory.Instance.CreateDataSource("Data Source=registry-1/app.db"));
    }

    await builder.Build().StartAsync();
}

await Task.Delay(TimeSpan.FromSeconds(8));
Process.GetCurrentProcess().Kill();
