using System.Security.Cryptography;
using Gossip.AspNetCore.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Keys;

/// <summary>Where the one line keeps login keys, and what they open.</summary>
public sealed class LoginKeysTests
{
    private const string Alone = "Gossip:Alone=true";

    [TestCase(null)]
    [TestCase("Shop")]
    public async Task Data_from_before_the_line_opens_until_a_key_is_revoked(string? name)
    {
        await using var apps = new Applications();
        string root = $"contentRoot={TemporaryFolder.Create("content")}";
        WebApplication before = apps.Build(builder => AddProtection(builder.Services), root);
        string login = Protector(before).Protect("ann");

        WebApplication after = await apps.StartAsync(builder => AddProtection(builder.AddGossip().Services), root, Alone);

        Assert.That(Protector(after).Unprotect(login), Is.EqualTo("ann"));
        Assert.That(() => after.Get<IDataProtectionProvider>().CreateProtector("other").Unprotect(login), Throws.InstanceOf<CryptographicException>());

        IKeyManager keys = after.Get<IKeyManager>();
        keys.RevokeKey(keys.GetAllKeys().Single().KeyId);

        Assert.That(() => Protector(after).Unprotect(login), Throws.InstanceOf<CryptographicException>());
        ((IPersistedDataProtector)Protector(after)).DangerousUnprotect(
            System.Buffers.Text.Base64Url.DecodeFromChars(login), ignoreRevocationErrors: true, out bool requiresMigration, out bool wasRevoked);
        Assert.That((requiresMigration, wasRevoked), Is.EqualTo((true, true)));

        void AddProtection(IServiceCollection services) => _ = name is null ? services.AddDataProtection() : services.AddDataProtection().SetApplicationName(name);
    }

    [Test]
    public async Task A_login_survives_a_restart_in_the_default_folder()
    {
        await using var apps = new Applications();
        string home = TemporaryFolder.Create("home");
        string root = TemporaryFolder.Create("content");

        // On App Service, the default folder is below a path that a test can choose.
        string[] settings = [Alone, "Gossip:KeyFolder=", "WEBSITE_INSTANCE_ID=1", $"HOME={home}", $"contentRoot={root}"];
        WebApplication first = await apps.StartAsync(WithProtection, settings);
        string login = Protector(first).Protect("ann");
        await first.StopAsync();

        WebApplication second = await apps.StartAsync(WithProtection, settings);
        WebApplication staging = await apps.StartAsync(WithProtection, [.. settings, "environment=Staging"]);
        WebApplication copy = await apps.StartAsync(WithProtection, [.. settings, $"contentRoot={TemporaryFolder.Create("content")}"]);

        Assert.That(Protector(second).Unprotect(login), Is.EqualTo("ann"));
        Assert.That(Protector(apps.Build(WithProtection, [.. settings, "Gossip:DesignTime=true"])).Unprotect(login), Is.EqualTo("ann"));
        Assert.That(() => Protector(staging).Unprotect(login), Throws.InstanceOf<CryptographicException>());
        Assert.That(() => Protector(copy).Unprotect(login), Throws.InstanceOf<CryptographicException>());
        Assert.That(Directory.GetFileSystemEntries(root), Is.Empty);
    }

    [Test]
    public async Task In_Development_the_application_reads_what_a_tool_has_seeded([Values(null, "Shop")] string? name)
    {
        await using var apps = new Applications();
        string[] settings =
        [
            "environment=Development", "Gossip:KeyFolder=", "WEBSITE_INSTANCE_ID=1", $"HOME={TemporaryFolder.Create("home")}",
            $"contentRoot={TemporaryFolder.Create("content")}", $"Gossip:DataProtectionName={name}",
        ];
        string seeded = Protector(apps.Build(WithProtection, [.. settings, "Gossip:DesignTime=true"])).Protect("ann");
        Assert.That(apps.Warnings, Is.Empty);

        WebApplication app = await apps.StartAsync(WithProtection, settings);

        Assert.That(Protector(app).Unprotect(seeded), Is.EqualTo("ann"));
    }

    [Test]
    public async Task Without_a_writable_home_the_keys_are_temporary_and_it_is_said()
    {
        await using var apps = new Applications();
        string file = Path.Combine(TemporaryFolder.Create("home"), "file");
        await File.WriteAllTextAsync(file, "");

        WebApplication app = await apps.StartAsync(WithProtection, Alone, "Gossip:KeyFolder=", "WEBSITE_INSTANCE_ID=1", $"HOME={file}");

        Assert.That(Protector(app).Unprotect(Protector(app).Protect("ann")), Is.EqualTo("ann"));
        Assert.That(app.Summary().Local.Single(), Does.Contain("temporary").And.Contain("Gossip:KeyFolder"));
    }

    [Test]
    public async Task A_key_folder_that_cannot_be_written_stops_the_start()
    {
        await using var apps = new Applications();
        string file = Path.Combine(TemporaryFolder.Create("keys"), "file");
        await File.WriteAllTextAsync(file, "");

        await Assert.ThatAsync(
            () => apps.StartAsync(WithProtection, Alone, $"Gossip:KeyFolder={file}"),
            Throws.Exception.With.Message.Contains(file).And.Message.Contains("Set Gossip:KeyFolder"));
    }

    [TestCase(null, true)]
    [TestCase("shop", false)]
    public async Task An_own_key_store_gets_a_hint_unless_the_application_has_a_name(string? name, bool hasHint)
    {
        await using var apps = new Applications();

        WebApplication app = await apps.StartAsync(
            builder =>
            {
                IDataProtectionBuilder keys = builder.AddGossip().Services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(TemporaryFolder.Create("own")));
                _ = name is null ? keys : keys.SetApplicationName(name);
            },
            Alone);

        Assert.That(app.Summary().Local.Any(line => line.Contains("SetApplicationName", StringComparison.Ordinal)), Is.EqualTo(hasHint));
    }

    [Test]
    public async Task A_key_folder_below_a_tilde_is_in_the_users_home()
    {
        await using var apps = new Applications();

        WebApplication app = apps.Build(builder => builder.AddGossip(), Alone, "Gossip:KeyFolder=~/keys");

        Assert.That(app.Get<LocalFolder>().PlannedName, Is.EqualTo(Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), "keys")));
    }

    private static void WithProtection(WebApplicationBuilder builder) => builder.AddGossip().Services.AddDataProtection();

    private static IDataProtector Protector(WebApplication app) => app.Get<IDataProtectionProvider>().CreateProtector("login");
}
