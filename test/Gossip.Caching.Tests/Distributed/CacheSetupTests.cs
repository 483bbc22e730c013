using Gossip.Caching.Distributed;
using Gossip.Messaging;
using Gossip.Security;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>Adding the cache to a host, and its options.</summary>
internal sealed class CacheSetupTests
{
    private readonly CacheHosts _hosts = new();

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public void A_host_without_encryption_does_not_start()
    {
        IHost host = _hosts.Fixture.Build(services => services.AddGossipDistributedCache().AddGossip(_hosts.Fixture.Quick("plain")));

        Assert.That(() => host.StartAsync(), Throws.InvalidOperationException.With.Message.Contains("not encrypted").And.Message.Contains("Gossip:Keys"));
    }

    [Test]
    public void A_host_with_a_key_that_sends_in_clear_does_not_start()
    {
        IHost host = _hosts.Fixture.Build(services => services.AddGossipDistributedCache().AddGossip(_hosts.Fixture.Quick("plain"))
            .Configure(options =>
            {
                options.Keyring = new Keyring(Keyring.GenerateKey());
                options.VerifyOutgoing = false;
            }));

        Assert.That(() => host.StartAsync(), Throws.InvalidOperationException.With.Message.Contains("not encrypted"));
    }

    [Test]
    public void The_cache_wins_over_the_one_in_memory_in_either_order([Values] bool isFirst)
    {
        IHost host = _hosts.Fixture.Build(services => _ = isFirst
            ? services.AddGossipDistributedCache().AddDistributedMemoryCache()
            : services.AddDistributedMemoryCache().AddGossipDistributedCache());

        Assert.That(host.Services.GetServices<IDistributedCache>().Single(), Is.SameAs(host.Services.GetRequiredService<IBufferDistributedCache>()));
    }

    [Test]
    public async Task The_cache_can_use_a_cluster_with_a_name()
    {
        IHost host = await _hosts.Fixture.StartAsync(services => services
            .AddGossipDistributedCache(cluster: "web")
            .AddGossip("web", _hosts.Fixture.Quick("named")).Configure(options => options.Keyring = new Keyring(Keyring.GenerateKey())));

        await host.Cache().SetStringAsync("key", "value");

        Assert.That(host.Services.GetRequiredKeyedService<Messenger>("web").GetStatistics().MapDetails.Single().Entries, Is.EqualTo(1));
    }

    [Test]
    public void A_second_cluster_for_the_cache_is_refused() => Assert.That(
        () => new ServiceCollection().AddGossipDistributedCache(cluster: "web").AddGossipDistributedCache(cluster: "jobs"),
        Throws.InvalidOperationException.With.Message.Contains("'jobs', because it already uses 'web'"));

    [Test]
    public async Task The_options_are_read_from_within_the_section_of_the_cluster()
    {
        string folder = TemporaryFolder.Create("cache");
        (string, string?)[] settings =
        [
            ("Gossip:DistributedCache:maximumvaluelength", "1KiB"), ("Gossip:DistributedCache:Folder", folder), ("Gossip:DistributedCache:CatchUpTimeout", "00:00:50"),
        ];
        IConfiguration section = new ConfigurationBuilder().AddInMemoryCollection(settings.ToDictionary()).Build().GetSection("Gossip");
        IHost host = _hosts.Fixture.Build(
            services => services.AddGossipDistributedCache().AddGossip(section)
                .Configure(_hosts.Fixture.Quick("configured")).Configure(options => options.Keyring = new Keyring(Keyring.GenerateKey())),
            settings);

        await host.StartAsync();

        Assert.That((Options(host).Folder, Options(host).CatchUpTimeout), Is.EqualTo((folder, TimeSpan.FromSeconds(50))));
        Assert.That(() => host.Cache().Set("key", new byte[1025]), Throws.ArgumentException.With.Message.Contains("allows 1,024"));
    }

    [TestCase("2000000", 2_000_000)]
    [TestCase("100MB", 100_000_000)]
    [TestCase(" 64 mib ", 64 << 20)]
    [TestCase("512Mi", 512 << 20)]
    [TestCase("2.5GiB", 5L << 29)]
    public void A_size_can_have_a_unit(string text, long bytes) => Assert.That(Options(Build("MaximumMemory", text)).MaximumMemory, Is.EqualTo(bytes));

    [TestCase("1", true)]
    [TestCase("Yes", true)]
    [TestCase("'on'", true)]
    [TestCase("off", false)]
    public void OwnsStore_takes_the_words_of_the_other_switches(string text, bool owns) =>
        Assert.That(Options(Build("OwnsStore", text)).OwnsStore, Is.EqualTo(owns));

    [Test]
    public void Options_in_code_replace_those_of_the_configuration()
    {
        IHost host = _hosts.Fixture.Build(
            services => services.Configure<GossipDistributedCacheOptions>(options => options.MaximumMemory = 3 << 20).AddGossipDistributedCache(),
            ("Gossip:DistributedCache:MaximumMemory", "2MiB"));

        Assert.That(Options(host).MaximumMemory, Is.EqualTo(3 << 20));
    }

    [TestCase("MaximumMemory", "much", "is 'much', allowed is a size such as")]
    [TestCase("MaximumMemory", "-1", "is '-1', allowed is a size")]
    [TestCase("MaximumMemory", "99999999999999GB", "allowed is a size")]
    [TestCase("MaximumMemory", "256", "is 256 bytes, allowed is at least 1 MiB")]
    [TestCase("MaximumValueLength", "0", "is 0 bytes, allowed is 1 byte to 1 GiB")]
    [TestCase("MaximumValueLength", "2GiB", "is 2147483648 bytes, allowed is 1 byte to 1 GiB")]
    [TestCase("CatchUpTimeout", "2", "is '2', allowed is a time such as")]
    [TestCase("CatchUpTimeout", "00:05:00", "is 00:05:00, allowed is")]
    [TestCase("MaxMemory", "1GiB", "is not an option of the distributed cache, allowed are MaximumMemory")]
    public void A_bad_setting_stops_the_start_and_is_named(string option, string text, string fault) => Assert.That(
        () => Build(option, text).StartAsync(),
        Throws.TypeOf<OptionsValidationException>().With.Message.StartsWith($"Gossip:DistributedCache:{option} ").And.Message.Contains(fault));

    [Test]
    public async Task A_folder_that_cannot_be_written_stops_the_start()
    {
        string file = Path.Combine(TemporaryFolder.Create("cache"), "file");
        await File.WriteAllTextAsync(file, "");

        Assert.That(
            () => _hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = file)),
            Throws.InvalidOperationException.With.Message.StartsWith($"Gossip:DistributedCache:Folder is '{file}', which cannot be written"));
    }

    private static GossipDistributedCacheOptions Options(IHost host) => host.Services.GetRequiredService<IOptions<GossipDistributedCacheOptions>>().Value;

    private IHost Build(string option, string text) =>
        _hosts.Fixture.Build(services => services.AddGossipDistributedCache().AddGossip(_hosts.Fixture.Quick("configured")), ($"Gossip:DistributedCache:{option}", text));
}
