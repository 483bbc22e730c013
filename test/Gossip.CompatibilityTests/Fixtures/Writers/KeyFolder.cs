// Writes the folder keys and two payloads into the current folder. Runs against commit 5f4fbe9: see ../README.md.
using System.Net;
using Gossip.Security;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

var newYear = new DateTimeOffset(2025, 1, 1, 12, 0, 0, TimeSpan.Zero);
DateTimeOffset soon = DateTimeOffset.UtcNow.AddSeconds(30);

// The framework caches the keys, so each step has a host of its own.
await RunAsync((keys, _) => keys.CreateNewKey(newYear, soon));
await RunAsync((keys, protector) =>
{
    File.WriteAllText("revoked.txt", protector.Protect("Mallory"));
    keys.RevokeKey(keys.GetAllKeys().Single().KeyId, "Schlüssel verloren");
    keys.CreateNewKey(newYear.AddDays(1), soon);
});
await RunAsync((_, protector) => File.WriteAllText("valid.txt", protector.Protect("Zoë 🍵")));

static async Task RunAsync(Action<IKeyManager, IDataProtector> step)
{
    HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
    builder.Services.AddGossip(options =>
    {
        options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
        options.Keyring = new Keyring(Keyring.GenerateKey());
    }).AddMessaging();
    builder.Services.AddDataProtection().SetApplicationName("shop").DisableAutomaticKeyGeneration().PersistKeysToGossip("keys");
    using IHost host = builder.Build();
    await host.StartAsync();
    step(host.Services.GetRequiredService<IKeyManager>(), host.Services.GetDataProtector("login"));
    await host.StopAsync();
}
