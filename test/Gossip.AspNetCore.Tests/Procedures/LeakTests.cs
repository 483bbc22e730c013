using System.Security.Cryptography;
using System.Xml.Linq;
using Gossip.AspNetCore.Tests.Samples;
using Gossip.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Procedures;

/// <summary>The steps of docs/operations/security.md, "After a leak".</summary>
[Category("Medium")]
public sealed class LeakTests
{
    private const string Name = "gossip.aspnetcore.tests";

    [Test]
    public async Task After_the_steps_a_former_member_cannot_log_in_and_users_can()
    {
        await using var apps = new Applications();
        string registry = TemporaryFolder.Create("registry");
        string[] common =
            [.. apps.Production(), $"Gossip:Registry={registry}", $"NEW_KEY={Convert.ToBase64String(Keyring.GenerateKey())}"];
        WebApplication[] site = [await StartAsync("config:GOSSIP_KEY"), await StartAsync("config:GOSSIP_KEY")];
        Visitor user = await Visitor.LogInAsync(site[0]);
        Visitor[] forged = await RunFormerMemberAsync(apps, common);

        await DeployAsync("config:GOSSIP_KEY,config:NEW_KEY");
        await DeployAsync("config:NEW_KEY,config:GOSSIP_KEY");
        await DeployAsync("config:NEW_KEY");
        Assert.That(await user.HasSessionAsync(site[1]));
        Assert.That(await LoginsAsync([user, .. forged]), Is.All.True, "the new cluster key alone ends no login");

        AfterLeak.Revoke(site[0].Services);
        Visitor next = await Visitor.LogInAsync(site[0]);
        await next.AssertServedByAsync(site[0]);
        await Eventually.Async(() => ValidKeysOf(site[1]).SequenceEqual(ValidKeysOf(site[0])));
        await next.AssertServedByAsync(site[1]);
        Assert.That(await LoginsAsync([user, .. forged]), Is.All.False);
        Assert.That(await user.HasSessionAsync(site[1]), Is.False);
        Assert.That(ValidKeysOf(site[0]), Has.Length.EqualTo(1));

        Assert.That(() => site[1].Protector().Unprotect(user.Stored), Throws.InstanceOf<CryptographicException>());
        next.Stored = AfterLeak.ProtectAgain(site[1].Protector(), user.Stored);

        Assert.That(await site[0].Get<IDistributedCache>().GetStringAsync("login code"), Is.Not.Null);
        await Task.WhenAll(site.Select(app => app.StopAsync())).WaitAsync(Patience.Limit);
        Array.ForEach([.. Directory.GetFiles(registry, "*.map"), .. Directory.GetFiles(registry, "*.note")], File.Delete);
        site = [await StartAsync("config:NEW_KEY")];
        Assert.That(await site[0].Get<IDistributedCache>().GetStringAsync("login code"), Is.Null);
        Assert.That(await LoginsAsync(forged), Is.All.False);
        await next.AssertServedByAsync(site);

        Task<WebApplication> StartAsync(string keys) => LoginSite.StartAsync(apps, [.. common, $"Gossip:Keys={keys}"]);

        Task<bool[]> LoginsAsync(Visitor[] visitors) => Task.WhenAll(visitors.SelectMany(visitor => site.Select(visitor.IsLoggedInAsync)));

        async Task DeployAsync(string keys)
        {
            for (int index = 0; index < site.Length; index++)
            {
                WebApplication successor = await StartAsync(keys);
                await site[index].StopAsync().WaitAsync(Patience.Limit);
                site[index] = successor;
            }
        }
    }

    /// <summary>The member brings a key with future dates, and writes to the cache.</summary>
    /// <returns>Logins that were made outside the cluster: one with that key, and one with the cluster's.</returns>
    private static async Task<Visitor[]> RunFormerMemberAsync(Applications apps, string[] settings)
    {
        string folder = TemporaryFolder.Create("keys");
        Visitor withOwnKey = await Visitor.LogInAsync(await LoginSite.StartPlainAsync(apps, folder, Name));
        string file = Directory.GetFiles(folder, "*.xml").Single();
        var key = XElement.Load(file);
        key.SetElementValue("creationDate", DateTimeOffset.UtcNow.AddYears(1));
        key.SetElementValue("activationDate", DateTimeOffset.UtcNow.AddMinutes(5));
        key.Save(file);

        WebApplication member = await LoginSite.StartAsync(apps, [.. settings, "NEW_KEY=", $"Gossip:KeyFolder={folder}"]);
        await member.Get<IDistributedCache>().SetStringAsync("login code", "1234");
        await member.StopAsync().WaitAsync(Patience.Limit);

        File.Delete(file);
        return [withOwnKey, await Visitor.LogInAsync(await LoginSite.StartPlainAsync(apps, folder, Name))];
    }

    private static Guid[] ValidKeysOf(WebApplication app) =>
        [.. app.Get<IKeyManager>().GetAllKeys().Where(key => !key.IsRevoked).Select(key => key.KeyId).Order()];
}
