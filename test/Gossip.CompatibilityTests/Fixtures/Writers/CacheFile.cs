// Writes distributed-cache.map.gz into the current folder. See ../README.md.
using System.IO.Compression;
using System.Net;
using Gossip.Security;
using Microsoft.Extensions.Caching.Distributed;

HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
builder.Services.AddGossip(options =>
{
    options.Keyring = new Keyring(Keyring.GenerateKey());
    options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
    options.TimeProvider = new NewYear();
});
builder.Services.AddGossipDistributedCache(options => options.Folder = ".");
using (IHost host = builder.Build())
{
    await host.StartAsync();
    IDistributedCache cache = host.Services.GetRequiredService<IDistributedCache>();
    await cache.SetStringAsync("small", "apples");
    await cache.SetStringAsync(new string('k', 1000), "bread");
    await cache.SetAsync("large", [.. Enumerable.Range(0, 1_100_000).Select(number => (byte)(number % 251))]);
    await host.StopAsync();
}

using var packed = new GZipStream(File.Create("distributed-cache.map.gz"), CompressionLevel.SmallestSize);
packed.Write(File.ReadAllBytes("distributed-cache.map"));

internal sealed class NewYear : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => new(2025, 1, 1, 12, 0, 0, TimeSpan.Zero);
}
