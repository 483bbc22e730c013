using Gossip.AspNetCore.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Procedures;

/// <summary>An application that has run with Gossip changes its folder of keys.</summary>
[Category("Medium")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class KeyFolderTests
{
    private readonly string _keys = TemporaryFolder.Create("keys");

    /// <summary>On App Service, the default folder is below a path that a test can choose.</summary>
    private readonly string[] _machine =
        ["WEBSITE_INSTANCE_ID=1", $"HOME={TemporaryFolder.Create("home")}", $"contentRoot={TemporaryFolder.Create("content")}"];

    [TestCase("", "")]
    [TestCase("shop", "shop")]
    [TestCase("", "gossip.aspnetcore.tests")]
    public async Task Keys_that_stay_behind_cause_a_warning_whose_fix_loses_nothing(string formerName, string name)
    {
        await using var apps = new Applications();
        WebApplication app = await StartAloneAsync(apps, folder: "", formerName);
        string former = app.Get<LoginKeys>().Folder.FullName;
        Visitor before = await Visitor.LogInAsync(app);
        await StopAsync(app);

        app = await StartAloneAsync(apps, _keys, name);
        Visitor meanwhile = await Visitor.LogInAsync(app);
        Assert.That(WarningsOf(apps).Single(), Does.Contain($"'{former}'").And.Contain($"'{_keys}'").And.Contain("Copy all .xml files"));

        LoginSite.CopyKeys(former, _keys);
        await StopAsync(app);
        app = await StartAloneAsync(apps, _keys, name);

        await before.AssertServedByAsync(app);
        await meanwhile.AssertServedByAsync(app);
        Assert.That(WarningsOf(apps), Has.Length.EqualTo(1));
    }

    [Test]
    public async Task Keys_that_the_registry_brings_or_that_were_deleted_cause_no_warning()
    {
        await using var apps = new Applications();
        string[] settings = [.. apps.Production(), .. _machine, "Gossip:AdvertiseEndPoint=127.0.0.1"];
        await StopAsync(await LoginSite.StartAsync(apps, [.. settings, "Gossip:KeyFolder="]));

        WebApplication app = await LoginSite.StartAsync(apps, [.. settings, $"Gossip:KeyFolder={_keys}"]);
        Assert.That(((XmlKeyManager)app.Get<IKeyManager>()).DeleteKeys(_ => true));
        await StopAsync(app);
        await StartAloneAsync(apps, _keys);

        Assert.That(WarningsOf(apps), Is.Empty);
    }

    /// <summary>The steps of docs/operations/security.md. The volume gets another mount point, as in the recipe for Kubernetes.</summary>
    [Test]
    public async Task Moving_the_keys_off_the_volume_of_the_registry_loses_nothing()
    {
        SymbolicLinks.Require();
        await using var apps = new Applications();
        string data = Directory.CreateSymbolicLink(Path.Combine(TemporaryFolder.Create("root"), "data"), _keys).FullName;
        string[] moved = [.. apps.Production(), $"Gossip:Registry={Path.Combine(data, "gossip")}"];
        WebApplication old = await LoginSite.StartAsync(
            apps, [.. apps.Production(), $"Gossip:Registry={Path.Combine(_keys, "gossip")}", $"Gossip:KeyFolder={_keys}"]);
        Visitor user = await Visitor.LogInAsync(old);

        WebApplication app = await LoginSite.StartAsync(apps, moved);
        await StopAsync(old);
        Assert.That(await File.ReadAllTextAsync(Directory.GetFiles(_keys, "*.xml").Single()), Does.Contain("masterKey"));
        Array.ForEach(Directory.GetFiles(_keys, "*.xml"), File.Delete);
        await StopAsync(app);

        Assert.That(PlainKeys(), Is.Empty);
        app = await LoginSite.StartAsync(apps, moved);
        await user.AssertServedByAsync(app);
        Assert.That(await user.HasSessionAsync(app));
    }

    private static Task StopAsync(WebApplication app) => app.StopAsync().WaitAsync(Patience.Limit);

    private static string[] WarningsOf(Applications apps) =>
        [.. apps.Warnings.Where(text => text.Contains("keys that this instance lacks", StringComparison.Ordinal))];

    private IEnumerable<string> PlainKeys() => Directory.GetFiles(_keys, "*", SearchOption.AllDirectories)
        .Where(file => File.ReadAllText(file).Contains("masterKey", StringComparison.Ordinal));

    private Task<WebApplication> StartAloneAsync(Applications apps, string folder, string name = "") =>
        LoginSite.StartAsync(apps, [.. _machine, "Gossip:Alone=true", $"Gossip:KeyFolder={folder}", $"Gossip:DataProtectionName={name}"]);
}
