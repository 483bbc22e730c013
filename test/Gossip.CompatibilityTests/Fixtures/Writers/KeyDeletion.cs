// Deletes the revoked key from a copy of the fixture "keys" in the current folder. See ../README.md.
using System.Net;
using Gossip.Security;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddGossip(options =>
{
    options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
    options.Keyring = new Keyring(Keyring.GenerateKey());
}).AddMessaging();
builder.Services.AddDataProtection().SetApplicationName("shop").DisableAutomaticKeyGeneration().PersistKeysToGossip("keys");
using IHost host = builder.Build();
await host.StartAsync();
((XmlKeyManager)host.Services.GetRequiredService<IKeyManager>()).DeleteKeys(key => key.IsRevoked);
await host.StopAsync();
