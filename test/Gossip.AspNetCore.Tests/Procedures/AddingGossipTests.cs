using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Procedures;

/// <summary>The steps of docs/web/data-protection.md, "Adding Gossip" and "Removing Gossip".</summary>
[Category("Medium")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class AddingGossipTests
{
    private readonly string _root = TemporaryFolder.Create("content") + Path.DirectorySeparatorChar;
    private readonly string _machine = TemporaryFolder.Create("default");
    private readonly string _keys = TemporaryFolder.Create("keys");

    private string KeptName => $"Gossip:DataProtectionName={_root}";

    private string KeyFolder => $"Gossip:KeyFolder={_keys}";

    [Test]
    public async Task Logins_forms_and_data_work_on_both_releases_there_and_back()
    {
        await using var apps = new Applications();
        WebApplication old = await StartOldAsync(apps, _machine);
        Visitor before = await Visitor.LogInAsync(old);

        LoginSite.CopyKeys(_machine, _keys);
        WebApplication first = await LoginSite.StartAsync(apps, [.. apps.Production(), KeptName, KeyFolder]);
        WebApplication second = await LoginSite.StartAsync(apps, [.. apps.Production(first), KeptName]);
        await before.AssertServedByAsync(old, first, second);
        await (await Visitor.LogInAsync(old)).AssertServedByAsync(first, second);
        await (await Visitor.LogInAsync(second)).AssertServedByAsync(old, first);
        Assert.That(await before.HasSessionAsync(first), Is.False);
        await old.StopAsync();

        first.Get<IKeyManager>().CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(90));
        Visitor meanwhile = await Visitor.LogInAsync(first);

        string common = TemporaryFolder.Create("common");
        LoginSite.CopyKeys(_keys, common);
        WebApplication back = await LoginSite.StartPlainAsync(apps, common, _root);
        await before.AssertServedByAsync(back);
        await meanwhile.AssertServedByAsync(back);
        await (await Visitor.LogInAsync(back)).AssertServedByAsync(first);

        LoginSite.CopyKeys(_keys, _machine);
        await meanwhile.AssertServedByAsync(await StartOldAsync(apps, _machine));
    }

    [Test]
    public async Task New_instances_serve_the_users_of_machines_that_had_separate_keys()
    {
        await using var apps = new Applications();
        string otherMachine = TemporaryFolder.Create("default");
        WebApplication[] old = [await StartOldAsync(apps, _machine), await StartOldAsync(apps, otherMachine)];
        Visitor[] users = await Task.WhenAll(old.Select(Visitor.LogInAsync));

        LoginSite.CopyKeys(_machine, _keys);
        LoginSite.CopyKeys(otherMachine, _keys);
        WebApplication app = await LoginSite.StartAsync(apps, [.. apps.Production(), KeptName, KeyFolder]);

        await Task.WhenAll(users.Select(user => user.AssertServedByAsync(app)));
        Visitor next = await Visitor.LogInAsync(app);
        Assert.That(await Task.WhenAll(old.Select(next.IsLoggedInAsync)), Has.One.True, "an old instance has only its own key");
    }

    [Test]
    public async Task Copying_the_keys_later_keeps_what_was_protected_meanwhile()
    {
        await using var apps = new Applications();
        Visitor before = await Visitor.LogInAsync(await StartOldAsync(apps, _machine));
        WebApplication app = await LoginSite.StartAsync(apps, "Gossip:Alone=true", KeyFolder);
        Visitor meanwhile = await Visitor.LogInAsync(app);

        LoginSite.CopyKeys(_machine, _keys);
        await app.StopAsync().WaitAsync(Patience.Limit);
        app = await LoginSite.StartAsync(apps, "Gossip:Alone=true", KeyFolder, $"Gossip:FormerDataProtectionName={_root}");

        await meanwhile.AssertServedByAsync(app);
        Assert.That(await before.IsLoggedInAsync(app));
        Assert.That(app.Protector().Unprotect(before.Stored), Is.EqualTo("address"));
    }

    private Task<WebApplication> StartOldAsync(Applications apps, string folder) =>
        LoginSite.StartPlainAsync(apps, folder, name: null, $"contentRoot={_root}");
}
