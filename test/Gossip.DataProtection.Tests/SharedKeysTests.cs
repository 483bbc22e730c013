using System.Security.Cryptography;
using Gossip.Hosting;
using Gossip.Messaging;
using Gossip.Security;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>Instances that protect data for each other. Each has a folder of its own, as on machines of their own.</summary>
[Parallelizable(ParallelScope.All)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class SharedKeysTests : IAsyncDisposable
{
    private readonly HostFixture _hosts = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-keys-").FullName;
    private string[] _seeds = [];
    private TimeProvider _time = TimeProvider.System;

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Test]
    public async Task Data_protected_by_one_instance_is_readable_on_all_others()
    {
        _time = new SlowTime(); // a starting instance waits only a second for its links
        IDataProtector[] instances = [await StartAsync("a"), await StartAsync("b"), await StartAsync("c")];
        foreach (IDataProtector writer in instances)
        {
            string cookie = writer.Protect("Ada");
            Assert.That(instances.Select(reader => reader.Unprotect(cookie)), Has.All.EqualTo("Ada"));
        }
    }

    [Test]
    [Platform("Linux", Reason = "Needs a folder that even an administrator cannot write to")]
    public async Task An_instance_that_cannot_write_to_its_folder_does_not_start()
    {
        Directory.CreateSymbolicLink(Path.Combine(_folder, "a"), "/proc/self/fdinfo");

        await Assert.ThatAsync(() => StartAsync("a"), Throws.InvalidOperationException.With.Message.Contains("cannot write to the folder"));
    }

    [Test]
    public async Task A_new_instance_uses_the_existing_keys()
    {
        _time = new SlowTime(); // a starting instance waits only a second for its links
        await StartAsync("a");
        await StartAsync("b");
        Assert.That(Directory.GetFiles(Path.Combine(_folder, "b")), Has.Length.EqualTo(1));
        Assert.That(Path.GetFileName(Directory.GetFiles(Path.Combine(_folder, "b"))[0]), Is.EqualTo(Path.GetFileName(Directory.GetFiles(Path.Combine(_folder, "a"))[0])));
    }

    [Test]
    public async Task A_key_created_later_reaches_all_instances()
    {
        (_, IHost first) = await StartHostAsync("a");
        (_, IHost second) = await StartHostAsync("b");
        var keys = second.Services.GetRequiredService<IKeyManager>();
        CancellationToken isOutdated = keys.GetCacheExpirationToken();
        DateTimeOffset now = DateTimeOffset.UtcNow;

        IKey made = first.Services.GetRequiredService<IKeyManager>().CreateNewKey(now, now.AddDays(90));

        await Eventually.Async(() => isOutdated.IsCancellationRequested, "the framework reads the keys again");
        Assert.That(keys.GetAllKeys().Select(key => key.KeyId), Does.Contain(made.KeyId));
    }

    [Test]
    public async Task A_message_that_cannot_be_read_does_not_end_the_exchange_of_keys()
    {
        (_, IHost first) = await StartHostAsync("a");
        (_, IHost second) = await StartHostAsync("b");
        await first.Services.GetRequiredService<Messenger>().PublishAsync("gossip: data protection keys", "not XML");

        Guid made = MakeKey(first);
        await Eventually.Async(() => KeysOf(second).Contains(made));
    }

    [Test]
    public async Task A_restarted_instance_gets_the_keys_created_meanwhile()
    {
        (_, IHost first) = await StartHostAsync("a");
        string[] seeds = _seeds;
        (_, IHost second) = await StartHostAsync("b");
        await second.StopAsync();
        Guid made = MakeKey(first);

        _seeds = seeds;
        (_, IHost restarted) = await StartHostAsync("b");

        await Eventually.Async(() => KeysOf(restarted).Contains(made));
    }

    [Test]
    public async Task An_instance_that_joins_late_gets_the_keys_of_the_others()
    {
        (IDataProtector writer, _) = await StartHostAsync("a");
        string[] seeds = _seeds;
        _seeds = ["10.9.9.9"];
        (IDataProtector reader, IHost late) = await StartHostAsync("b");
        string cookie = writer.Protect("Ada");
        Assert.That(Read(reader, cookie), Is.Null);

        await late.Services.GetRequiredService<Cluster>().JoinAsync(seeds);

        await Eventually.Async(() => Read(reader, cookie) == "Ada");
    }

    [Test]
    public async Task Two_first_instances_that_start_together_read_each_others_data_once_joined()
    {
        _seeds = ["10.0.0.1", "10.0.0.2"];
        IHost[] hosts = [Build("a", isEncrypted: true), Build("b", isEncrypted: true)];
        await Task.WhenAll(hosts.Select(host => host.StartAsync()));
        IDataProtector[] instances = [.. hosts.Select(host => host.Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies"))];

        foreach (IDataProtector writer in instances)
        {
            string cookie = writer.Protect("Ada");
            foreach (IDataProtector reader in instances)
            {
                await Eventually.Async(() => Read(reader, cookie) == "Ada");
            }
        }
    }

    [Test]
    public async Task A_restarted_cluster_still_reads_what_was_protected_before()
    {
        (IDataProtector before, IHost host) = await StartHostAsync("a");
        string cookie = before.Protect("Ada");
        await host.StopAsync();
        _seeds = [];

        IDataProtector after = await StartAsync("a");
        Assert.That(after.Unprotect(cookie), Is.EqualTo("Ada"));
    }

    [Test]
    public async Task A_first_instance_that_is_its_own_seed_waits_for_no_others()
    {
        // Several times, because the start and the first search for others race.
        for (int instance = 1; instance <= 5; instance++)
        {
            _seeds = [$"10.0.0.{instance}"];
            await StartAsync($"{instance}");
            Assert.That(_hosts.Log.Entries.Select(entry => entry.Text), Has.None.Contains("No other instance was found within"));
        }
    }

    [Test]
    public async Task A_host_that_has_no_more_time_stops_without_an_error()
    {
        (_, IHost host) = await StartHostAsync("a");
        foreach (IHostedService service in host.Services.GetServices<IHostedService>().Where(service => service.GetType().Namespace == "Gossip.DataProtection"))
        {
            Assert.That(async () => await service.StopAsync(new CancellationToken(canceled: true)), Throws.Nothing);
        }
    }

    [Test]
    public void A_cluster_without_encryption_is_refused_with_advice()
    {
        IHost host = Build("a", isEncrypted: false);
        Assert.That(async () => await host.StartAsync(), Throws.InvalidOperationException.With.Message.Contains("not encrypted").And.Message.Contains("Gossip:Keys"));
    }

    [Test]
    public void A_missing_messenger_is_named()
    {
        IHost host = _hosts.Build(services => services.AddDataProtection().PersistKeysToGossip(_folder));
        Assert.That(async () => await host.StartAsync(), Throws.InvalidOperationException.With.Message.Contains(".AddMessaging()"));
    }

    private static Guid MakeKey(IHost host)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return host.Services.GetRequiredService<IKeyManager>().CreateNewKey(now, now.AddDays(90)).KeyId;
    }

    private static IEnumerable<Guid> KeysOf(IHost host) => host.Services.GetRequiredService<IKeyManager>().GetAllKeys().Select(key => key.KeyId);

    private static string? Read(IDataProtector protector, string cookie)
    {
        try
        {
            return protector.Unprotect(cookie);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private async Task<IDataProtector> StartAsync(string name) => (await StartHostAsync(name)).Protector;

    private async Task<(IDataProtector Protector, IHost Host)> StartHostAsync(string name)
    {
        IHost host = Build(name, isEncrypted: true);
        await host.StartAsync();
        _seeds = [host.Services.GetRequiredService<Cluster>().LocalMember.EndPoint.ToString()];
        return (host.Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies"), host);
    }

    private IHost Build(string name, bool isEncrypted) => _hosts.Build(services =>
    {
        services.AddGossip(_hosts.Quick(name)).Configure(options =>
        {
            options.Keyring = isEncrypted ? new Keyring(new byte[32]) : null;
            options.Seeds = _seeds;
            options.TimeProvider = _time;
        }).AddMessaging();
        services.AddDataProtection().SetApplicationName("shop").PersistKeysToGossip(Path.Combine(_folder, name));
    });
}
