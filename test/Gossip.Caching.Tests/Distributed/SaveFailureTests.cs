using System.Collections.Concurrent;
using Gossip.Hosting.Storage;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>A start that finds a save, and meets a failure that no real folder shows on demand.</summary>
[Category("Medium")]
internal sealed class SaveFailureTests
{
    private readonly CacheHosts _hosts = new();
    private readonly string _folder = TemporaryFolder.Create("cache");

    /// <summary>The method of the disk that fails.</summary>
    private volatile string? _failing;

    [SetUp]
    public async Task SaveAsync()
    {
        IHost host = await StartAsync();
        await host.Cache().SetStringAsync("ticket", "ann");
        await host.StopAsync();
    }

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_lack_of_memory_is_named_and_leaves_the_save_whole()
    {
        _failing = nameof(Disk.GetWriteTime);
        Task<IHost> starting = StartAsync(new InsufficientMemoryException());
        await Eventually.Async(() =>
        {
            _hosts.Time.Shift(TimeSpan.FromMilliseconds(200));
            return starting.IsCompleted;
        });
        await (await starting).StopAsync();

        string error = _hosts.Fixture.Log.Entries.Single(entry => entry.Level == LogLevel.Error).Text;
        Assert.That(error, Does.Contain("too little memory").And.Not.Match(@"\b(damaged|corrupt|key)\b"));
        string aside = Directory.GetFiles(_folder, "*.unread").Single();
        File.Move(aside, Path.ChangeExtension(aside, null), overwrite: true); // the stop may have left an empty snapshot
        Assert.That(await (await StartAsync()).Cache().GetStringAsync("ticket"), Is.EqualTo("ann"));
    }

    [Test]
    public async Task A_snapshot_that_lacks_the_memory_to_begin_is_tried_again()
    {
        var failures = new ConcurrentQueue<Exception>();
        IHost host = await StartAsync(
            new FaultyDisk(method => method == FaultyDisk.LongWork && failures.TryDequeue(out Exception? next) ? next : null));
        await host.Cache().SetStringAsync("ticket", "bob");

        failures.Enqueue(new InsufficientMemoryException());
        Task stopping = host.StopAsync();
        await Eventually.Async(() =>
        {
            _hosts.Time.Shift(TimeSpan.FromMilliseconds(200));
            return stopping.IsCompleted;
        });
        await stopping;

        Assert.That(failures, Is.Empty, "the first attempt has failed");
        Assert.That(await (await StartAsync()).Cache().GetStringAsync("ticket"), Is.EqualTo("bob"));
    }

    [Test]
    public async Task A_damaged_snapshot_that_another_instance_has_just_set_aside_is_no_warning()
    {
        string snapshot = Directory.GetFiles(_folder, "*.map").Single();
        await File.WriteAllTextAsync(snapshot, "damaged");
        var disk = new FaultyDisk(method =>
        {
            if (method == nameof(Disk.Move) && !File.Exists(snapshot + ".corrupt"))
            {
                File.Move(snapshot, snapshot + ".corrupt");
            }

            return null;
        });

        IHost host = await StartAsync(disk);

        Assert.That(await host.Cache().GetStringAsync("ticket"), Is.Null);
        Assert.That(await File.ReadAllTextAsync(snapshot + ".corrupt"), Is.EqualTo("damaged"));
        Assert.That(_hosts.Fixture.Log.Entries.Select(entry => entry.Text), Has.None.Contains("cannot use its folder"));
    }

    [Test]
    public async Task No_write_returns_until_the_deletion_of_the_save_is_on_the_disk()
    {
        _failing = nameof(Disk.FlushFolder);
        IHost host = await StartAsync(new IOException("Input/output error"));

        await Assert.ThatAsync(() => host.Cache().RemoveAsync("ticket"), Throws.TypeOf<MapBehindException>());
        _failing = null;
        await Eventually.Async(async () => (await Task.WhenAny(host.Cache().RemoveAsync("ticket"))).Exception is null);
    }

    [Test]
    public async Task A_saver_that_has_failed_shows_in_the_health_check()
    {
        IHost host = await StartAsync(new InvalidOperationException("Broken."));
        await StartAsync();

        _failing = nameof(Disk.RunAsync);
        await host.Cache().RemoveAsync("ticket");

        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        await Eventually.Async(async () =>
            (await health.CheckHealthAsync()).Entries.Values.Single() is { Status: HealthStatus.Degraded, Description: { } text }
            && text.Contains("keeps the snapshot of the map", StringComparison.Ordinal)
            && text.Contains("has failed. Restart this instance", StringComparison.Ordinal));
        await host.StopAsync();
    }

    private Task<IHost> StartAsync(Exception? failure = null) => StartAsync(new FaultyDisk(method => method == _failing ? failure : null));

    private Task<IHost> StartAsync(Disk disk) => _hosts.StartAsync(services => services
        .AddSingleton(disk)
        .AddGossipDistributedCache(options => options.Folder = _folder)
        .AddHealthChecks().AddGossip());
}
