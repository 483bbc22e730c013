using System.Reflection;
using Gossip.Hosting;
using Gossip.Security;
using Gossip.TestSupport.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>The options of a map take effect, or a warning says that they do not.</summary>
public sealed class MapOptionsTests
{
    private const int OptionsIgnored = 208;

    private static IEnumerable<string> Options => typeof(ReplicatedMapOptions).GetProperties().Select(option => option.Name);

    [Test]
    public async Task A_map_that_is_opened_before_the_start_has_the_options_of_AddMap([Values("", "named")] string cluster)
    {
        await using var hosts = new HostFixture();
        IHost host = hosts.Build(services => Add(hosts, services, cluster).AddMap<int>("map", new() { MaximumEntries = 1 }));
        ReplicatedMap<int> map = host.Services.GetRequiredKeyedService<Messenger>(cluster).Map<int>("map");

        await host.StartAsync();
        await map.SetAsync("first", 1);

        await Assert.ThatAsync(async () => await map.SetAsync("second", 2), Throws.InvalidOperationException.With.Message.Contains("full"));
        Assert.That(hosts.Log.Entries.Select(entry => entry.Id), Has.None.EqualTo(OptionsIgnored));
    }

    [Test]
    public async Task A_map_with_confirmed_writes_can_be_filled_before_the_start_and_warns()
    {
        await using var hosts = new HostFixture();
        IHost host = hosts.Build(services => Add(hosts, services).AddMap<int>("map", new() { ConfirmWrites = true }));
        ReplicatedMap<int> map = host.Services.GetRequiredService<Messenger>().Map<int>("map");

        await map.SetAsync("default", 1);
        await host.StartAsync();

        Assert.That((await map.ReadAsync("default")).Value, Is.EqualTo(1));
        Assert.That(
            hosts.Log.Entries.Single(entry => entry.Id == OptionsIgnored).Text, Does.Contain("ignores the options ConfirmWrites = True"));
    }

    [Test]
    [Category("Medium")]
    public async Task A_map_that_is_opened_before_the_start_keeps_its_entries_in_its_file()
    {
        ReplicatedMapOptions options = new() { File = Path.Combine(TemporaryFolder.Create("early-map"), "map") };

        await RunAsync(async map => await map.SetAsync("key", 1));

        await RunAsync(async map => Assert.That((await map.ReadAsync("key")).Value, Is.EqualTo(1)));

        async Task RunAsync(Func<ReplicatedMap<int>, Task> use)
        {
            await using var hosts = new HostFixture();
            IHost host = hosts.Build(services => Add(hosts, services).AddMap<int>("map", options));
            ReplicatedMap<int> map = host.Services.GetRequiredService<Messenger>().Map<int>("map");
            await host.StartAsync();
            await use(map);
            await host.StopAsync();
        }
    }

    [Test]
    public async Task The_options_of_AddMap_are_reported_if_an_earlier_call_had_others()
    {
        await using var hosts = new HostFixture();
        IHost host = hosts.Build(services => Add(hosts, services).AddMap<int>("map", new() { MaximumEntries = 1 }));
        ReplicatedMap<int> map = host.Services.GetRequiredService<Messenger>().Map<int>("map", new() { MaximumEntries = 2 });

        await host.StartAsync();
        await map.SetAsync("first", 1);
        await map.SetAsync("second", 2);

        Assert.That(
            hosts.Log.Entries.Single(entry => entry.Id == OptionsIgnored).Text,
            Does.Contain("ignores the options MaximumEntries = 1, because an earlier call has opened it with MaximumEntries = 2"));
    }

    [TestCaseSource(nameof(Options))]
    public void Another_value_in_a_later_call_is_reported_once(string name)
    {
        using var maps = new MapCluster(1, new ReplicatedMapOptions());
        PropertyInfo option = typeof(ReplicatedMapOptions).GetProperty(name)!;
        var later = new ReplicatedMapOptions();
        option.SetValue(later, OtherValue(option, later));

        maps.Messengers[0].Map<string>("map", later);
        maps.Messengers[0].Map<string>("map", later);

        FakeLogRecord warning = maps.Logs.Of(maps.Messengers[0], OptionsIgnored).Single();
        Assert.That(warning.Message, Does.Contain($"ignores the options {name} = ").And.Contain("AddMap"));
    }

    [Test]
    public void A_later_call_with_the_same_values_or_without_options_is_not_reported()
    {
        byte[] key = Keyring.GenerateKey();
        using var maps = new MapCluster(1, Create());

        maps.Messengers[0].Map<string>("map", Create());
        maps.Messengers[0].Map<string>("map");

        Assert.That(maps.Logs.Of(maps.Messengers[0], OptionsIgnored), Is.Empty);

        ReplicatedMapOptions Create() => new() { MaximumEntries = 5, FileKeyring = new Keyring(key) };
    }

    /// <summary>This happens at the upgrade of an application whose registered options were ignored.</summary>
    [Test]
    [Category("Medium")]
    public void A_rolling_deployment_that_changes_the_options_loses_no_write([Values] bool confirms, [Values] MessageScope scope)
    {
        var next = new ReplicatedMapOptions { ConfirmWrites = confirms, Scope = scope };
        using var maps = new MapCluster(3, new ReplicatedMapOptions(), new MessengerOptions { Application = "shop" });
        List<int> running = [0, 1, 2];
        List<string> expected = [];
        int round = 0;

        for (int old = 0; old < 3; old++)
        {
            WriteOnAll();
            maps.Add(seed: running[^1], options: next);
            running.Add(maps.All.Count - 1);
            WriteOnAll();
            maps.Messengers.Stop(old);
            running.Remove(old);
        }

        WriteOnAll();
        Assert.That(running.Select(member => maps[member].Keys), Has.All.EquivalentTo(expected));

        void WriteOnAll()
        {
            foreach (int member in running)
            {
                string key = $"{round++}";
                maps.Set(member, key, "kept");
                maps.Set(member, $"{key} removed", "not kept");
                maps.Remove(member, $"{key} removed");
                expected.Add(key);
            }

            maps.Advance(3);
        }
    }

    private static GossipBuilder Add(HostFixture hosts, IServiceCollection services, string cluster = "") =>
        (cluster.Length == 0 ? services.AddGossip() : services.AddGossip(cluster)).Configure(hosts.Quick("node"));

    private static object OtherValue(PropertyInfo option, ReplicatedMapOptions defaults) => option.GetValue(defaults) switch
    {
        bool flag => !flag,
        int number => number + 1,
        long number => number + 1,
        TimeSpan time => 2 * time,
        MessageScope => MessageScope.Application,
        _ when option.PropertyType == typeof(string) => "path",
        _ when option.PropertyType == typeof(Keyring) => new Keyring(Keyring.GenerateKey()),
        _ => 1L << 20,
    };
}
