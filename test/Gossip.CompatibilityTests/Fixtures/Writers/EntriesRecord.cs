// Writes a registry's folder as a crash leaves it if sessions are not saved ("unsaved"). See ../README.md.
using Microsoft.Extensions.Caching.Distributed;

string registry = Directory.CreateTempSubdirectory().FullName;
WebApplicationBuilder builder = WebApplication.CreateBuilder(
[
    $"--GOSSIP_KEY={Convert.ToBase64String(new byte[32])}", "--Gossip:ClusterName=shop", "--Gossip:Application=Shop",
    $"--Gossip:Registry={registry}", $"--Gossip:KeyFolder={Directory.CreateTempSubdirectory().FullName}",
    "--Gossip:NodeName=writer", "--Gossip:BindEndPoints=127.0.0.1:0", "--urls=http://127.0.0.1:0", "--Gossip:DistributedCache:Folder=none",
]);
builder.AddGossip().Services.AddSession();
await using WebApplication app = builder.Build();
await app.StartAsync();
await app.Services.GetRequiredService<IDistributedCache>().SetStringAsync("cart", "apples");

// The Data Protection key, and the record.
while (Directory.GetFiles(registry, "*.sealed").Length < 2)
{
    await Task.Delay(100);
}

Directory.CreateDirectory("unsaved");
foreach (string file in Directory.GetFiles(registry, "*.sealed"))
{
    File.Copy(file, Path.Combine("unsaved", Path.GetFileName(file)));
}
