using Gossip.Messaging;
using Gossip.Security;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>Keys reach all instances, from the first moment of each to the last.</summary>
[Parallelizable(ParallelScope.All)]
internal sealed class SharedKeysTests : InstanceTest
{
    [Test]
    public async Task Data_protected_by_one_instance_is_readable_on_all_others()
    {
        IHost[] instances = [await StartAsync("a"), await StartAsync("b"), await StartAsync("c")];
        foreach (IHost writer in instances)
        {
            string cookie = writer.Protect("Ada");
            Assert.That(instances.Select(reader => reader.Read(cookie)), Has.All.EqualTo("Ada"));
        }
    }

    [Test]
    [Platform("Linux", Reason = "Needs a folder that even an administrator cannot write to")]
    public async Task An_instance_that_cannot_write_to_its_folder_does_not_start()
    {
        Directory.CreateSymbolicLink(FolderOf("a"), "/proc/self/fdinfo");

        await Assert.ThatAsync(() => StartAsync("a"), Throws.InvalidOperationException.With.Message.Contains("cannot write to the folder"));
    }

    [Test]
    public async Task A_new_instance_makes_no_key([Values] bool servicesStartConcurrently)
    {
        IHost first = await StartAsync("a");
        Guid existing = first.Keys().Single();

        await StartAsync("b", protection => protection.Services.Configure<HostOptions>(options => options.ServicesStartConcurrently = servicesStartConcurrently));

        Assert.That(KeyFilesOf("b").Select(Path.GetFileName), Is.EqualTo([$"key-{existing}.xml"]));
    }

    [Test]
    public async Task Protecting_before_the_start_costs_no_login_on_any_instance()
    {
        IHost first = await StartAsync("a");
        string existing = first.Protect("Ada");
        IHost hasty = Build("b");
        string early = hasty.Protect("Bob");

        await hasty.StartAsync();

        Assert.That(new[] { hasty.Read(existing), first.Read(early) }, Is.EqualTo(["Ada", "Bob"]));
    }

    [Test]
    public async Task A_key_made_just_before_the_end_reaches_the_others([Values] bool isStopped)
    {
        IHost server = await StartAsync("a");
        IHost job = await StartAsync("b");

        Guid made = job.MakeKey();
        await (isStopped ? job.StopAsync() : ((IAsyncDisposable)job).DisposeAsync().AsTask());

        await Eventually.Async(() => server.Keys().Contains(made));
    }

    [Test]
    public async Task A_key_made_after_the_stop_is_logged_as_not_shared()
    {
        IHost host = await StartAsync("a");
        await host.StopAsync();

        host.MakeKey();

        Assert.That(Hosts.Log.Entries.Select(entry => entry.Text), Has.Some.Contains("changed after the messenger stopped"));
    }

    [Test]
    public async Task A_stop_during_the_first_comparison_does_not_warn_of_changed_keys()
    {
        await using Cluster cluster = await Cluster.StartAsync(Hosts.Options("slow") with { Keyring = new Keyring(new byte[32]) });
        await using Messenger slow = Messenger.Start(cluster);
        var asked = new TaskCompletionSource();
        using IDisposable answering = slow.Request<string, string>(Wire).Answer(async (_, _, cancellationToken) =>
        {
            asked.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return "";
        });
        Seeds = [cluster.LocalMember.EndPoint.ToString()];

        // The start can go on while the messenger drains. The framework's first key would then be a real change.
        IHost host = Build("a", protection => protection.DisableAutomaticKeyGeneration());
        Task starting = host.StartAsync();
        await asked.Task.WaitAsync(Patience.Limit);

        await host.Services.GetRequiredService<Messenger>().DisposeAsync();
        await Task.WhenAny(starting);
        await ((IAsyncDisposable)host).DisposeAsync();

        Assert.That(Hosts.Log.Entries.Select(entry => entry.Text), Has.None.Contains("changed after the messenger stopped"));
    }

    [Test]
    public async Task A_key_created_later_reaches_all_instances()
    {
        IHost first = await StartAsync("a");
        IHost second = await StartAsync("b");
        CancellationToken isOutdated = second.Manager().GetCacheExpirationToken();

        Guid made = first.MakeKey();

        await Eventually.Async(() => isOutdated.IsCancellationRequested, "the framework reads the keys again");
        Assert.That(second.Keys(), Does.Contain(made));
    }

    [TestCase("not XML")]
    [TestCase("<keys><key id='../elsewhere' /></keys>")]
    [TestCase("<keys><revocation><key id='none' /></revocation></keys>")]
    [TestCase("<keys><revocation><revocationDate>soon</revocationDate><key id='*' /></revocation></keys>")]
    [TestCase("<keys deleted='../elsewhere' />")]
    [TestCase("")]
    public async Task A_message_that_cannot_be_read_does_not_end_the_exchange_of_keys(string message)
    {
        IHost first = await StartAsync("a");
        IHost second = await StartAsync("b");
        await first.Services.GetRequiredService<Messenger>().PublishAsync(Wire, message);

        Guid made = first.MakeKey();

        await Eventually.Async(() => second.Keys().Contains(made));
        Assert.That(KeyFilesOf("b"), Has.Length.EqualTo(2));
        Assert.That(Hosts.Log.Entries.Select(entry => entry.Text), Has.Some.Contains("was dropped"));
    }

    [Test]
    public async Task A_restarted_instance_gets_the_keys_created_meanwhile()
    {
        IHost first = await StartAsync("a");
        await (await StartAsync("b")).StopAsync();
        Guid made = first.MakeKey();

        IHost restarted = await StartAsync("b");

        Assert.That(restarted.Keys(), Does.Contain(made));
    }

    [Test]
    public async Task Instances_that_meet_after_their_start_get_each_others_keys()
    {
        IHost first = await StartAsync("a");
        string[] seeds = Seeds;
        Seeds = [];
        IHost late = await StartAsync("b");
        (string ofFirst, string ofLate) = (first.Protect("Ada"), late.Protect("Bob"));
        Assert.That(late.Read(ofFirst), Is.Null);

        await late.Cluster().JoinAsync(seeds);

        await Eventually.Async(() => late.Read(ofFirst) == "Ada" && first.Read(ofLate) == "Bob");
    }

    [Test]
    public async Task Two_first_instances_that_start_together_read_each_others_data_once_joined()
    {
        Seeds = ["10.0.0.1", "10.0.0.2"];
        IHost[] instances = [Build("a"), Build("b")];
        await Task.WhenAll(instances.Select(host => host.StartAsync()));

        foreach (IHost writer in instances)
        {
            string cookie = writer.Protect("Ada");
            await Eventually.Async(() => instances.All(reader => reader.Read(cookie) == "Ada"));
        }
    }

    [Test]
    public async Task A_restarted_cluster_still_reads_what_was_protected_before()
    {
        IHost before = await StartAsync("a");
        string cookie = before.Protect("Ada");
        await before.StopAsync();
        Seeds = [];

        IHost after = await StartAsync("a");

        Assert.That(after.Read(cookie), Is.EqualTo("Ada"));
    }

    [Test]
    public async Task A_first_instance_that_is_its_own_seed_waits_for_no_others()
    {
        // Several times, because the start and the first search for others race.
        for (int instance = 1; instance <= 5; instance++)
        {
            Seeds = [$"10.0.0.{instance}"];
            await StartAsync($"{instance}");
            Assert.That(Hosts.Log.Entries.Select(entry => entry.Text), Has.None.Contains("has waited"));
        }
    }

    [Test]
    public async Task A_host_that_has_no_more_time_stops_without_an_error()
    {
        IHost host = await StartAsync("a");

        await Assert.ThatAsync(() => host.StopAsync(new CancellationToken(canceled: true)), Throws.Nothing);
    }

    [Test]
    public async Task A_cluster_without_encryption_is_refused_with_advice() => await Assert.ThatAsync(
        () => StartAsync("a", protection => protection.Services.PostConfigure<GossipOptions>(options => options.Keyring = null)),
        Throws.InvalidOperationException.With.Message.Contains("not encrypted").And.Message.Contains("Gossip:Keys"));

    [Test]
    public async Task A_cluster_with_a_key_that_sends_in_clear_is_refused([Values] bool verifiesIncoming) => await Assert.ThatAsync(
        () => StartAsync("a", protection => protection.Services.PostConfigure<GossipOptions>(options =>
        {
            options.VerifyIncoming = verifiesIncoming;
            options.VerifyOutgoing = false;
        })),
        Throws.InvalidOperationException.With.Message.Contains("not encrypted"));

    [Test]
    public async Task A_missing_messenger_is_named()
    {
        IHost host = Hosts.Build(services => services.AddDataProtection().PersistKeysToGossip(FolderOf("a")));

        await Assert.ThatAsync(() => host.StartAsync(), Throws.InvalidOperationException.With.Message.Contains(".AddMessaging()"));
    }
}
