using System.Buffers.Text;
using System.Reflection;
using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.DataProtection.Tests;

/// <summary>A change that has arrived is in effect for the first request, in a process that is more than two minutes old.</summary>
[Parallelizable(ParallelScope.All)]
internal sealed class KeyRingTests : InstanceTest
{
    [Test]
    public async Task The_first_request_knows_a_key_that_has_arrived()
    {
        (IHost first, IHost second) = (await StartOldAsync("a"), await StartOldAsync("b"));
        for (int round = 0; round < 3; round++)
        {
            Guid made = first.MakeKey();
            string cookie = first.Protect("Ada");
            await Eventually.Async(() => second.Keys().Contains(made));

            Assert.That(KeyOf(cookie), Is.EqualTo(made));
            Assert.That(second.Read(cookie), Is.EqualTo("Ada"));
        }
    }

    [Test]
    public async Task The_first_request_knows_a_revocation_that_has_arrived([Values] bool ofAllKeys)
    {
        (IHost first, IHost second) = (await StartOldAsync("a"), await StartOldAsync("b"));
        string cookie = second.Protect("Mallory");

        if (ofAllKeys)
        {
            first.Manager().RevokeAllKeys(DateTimeOffset.UtcNow);
        }
        else
        {
            first.Manager().RevokeKey(KeyOf(cookie));
        }

        await Eventually.Async(() => second.Manager().GetAllKeys().Any(key => key.IsRevoked));
        Assert.That(new[] { second.Read(cookie), first.Read(cookie) }, Has.All.Null);
        Assert.That(second.Read(second.Protect("Ada")), Is.EqualTo("Ada"));
    }

    [Test]
    public async Task A_new_key_takes_effect_on_an_instance_with_the_same_folder()
    {
        SymbolicLinks.Require();
        IHost first = await StartOldAsync("a");
        Directory.CreateSymbolicLink(FolderOf("b"), FolderOf("a"));
        IHost second = await StartOldAsync("b");

        first.MakeKey();
        string cookie = first.Protect("Ada");

        await Eventually.Async(() => second.Read(cookie) == "Ada");
    }

    [Test]
    public async Task A_revocation_that_cannot_be_stored_is_in_effect_and_is_stored_later()
    {
        IHost first = await StartAsync("a");
        var failing = new FailingFolder(FolderOf("c"));
        var log = new KeyLog(NullLoggerFactory.Instance);
        using var monitor = new KeyFolderMonitor(TimeProvider.System, log);
        var keys = new KeyRepository(failing, new FolderWorker(TimeProvider.System), monitor, log);
        first.Manager().RevokeKey(first.Keys().Single());
        KeySet arrived = first.Services.GetRequiredService<KeyRepository>().Read();

        keys.Merge(arrived);
        Assert.That(keys.GetAllElements().Select(element => element.Name.LocalName), Is.EquivalentTo(["key", "revocation"]));
        Assert.That(KeyFilesOf("c"), Is.Empty);

        failing.IsFull = false;
        keys.Read();
        Assert.That(KeyFilesOf("c"), Has.Length.EqualTo(2));
    }

    [Test]
    public async Task A_revocation_dated_ahead_rejects_requests_and_makes_no_keys()
    {
        IHost host = await StartOldAsync("a");

        host.Manager().RevokeAllKeys(DateTimeOffset.UtcNow.AddDays(1));

        for (int request = 0; request < 3; request++)
        {
            Assert.That(() => host.Protect("Ada"), Throws.TypeOf<CryptographicException>().With.InnerException.Message.Contains("are revoked"));
        }

        Assert.That(host.Keys(), Has.Length.EqualTo(1));
    }

    [Test]
    public async Task A_revoked_key_that_is_about_to_become_active_causes_no_new_keys()
    {
        IHost host = await StartOldAsync("a");

        host.Manager().RevokeKey(host.Manager().CreateNewKey(DateTimeOffset.UtcNow.AddMinutes(4), DateTimeOffset.UtcNow.AddDays(90)).KeyId);

        Assert.That(host.Read(host.Protect("Ada")), Is.EqualTo("Ada"));
        Assert.That(host.Keys(), Has.Length.EqualTo(2));
    }

    private static Guid KeyOf(string cookie) => new(Base64Url.DecodeFromChars(cookie).AsSpan(4, 16));

    /// <summary>For two minutes, the framework reads the keys again when it meets an unknown one, if its own provider is the service. This ends them.</summary>
    private async Task<IHost> StartOldAsync(string name)
    {
        IHost host = await StartAsync(name);
        var provider = host.Services.GetRequiredService<IKeyRingProvider>();
        if (provider.GetType().Assembly == typeof(IKeyRingProvider).Assembly)
        {
            provider.GetType().GetProperty("AutoRefreshWindowEnd", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(provider, DateTime.MinValue);
        }

        host.Protect("a first request");
        return host;
    }

    private sealed class FailingFolder(string path) : KeyFolder(System.IO.Directory.CreateDirectory(path), NullLoggerFactory.Instance)
    {
        public bool IsFull { get; set; } = true;

        public override void StoreElement(XElement element, string friendlyName) =>
            base.StoreElement(IsFull ? throw new IOException("No space left on device") : element, friendlyName);
    }
}
