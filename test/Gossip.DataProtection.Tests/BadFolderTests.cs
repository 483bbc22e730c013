using System.Collections.Concurrent;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.DataProtection.Tests;

/// <summary>A running instance keeps its keys whatever happens to the files of its folder, and says what is wrong there.</summary>
[Parallelizable(ParallelScope.All)]
internal sealed class BadFolderTests : InstanceTest
{
    private readonly ManualTimers _timers = new();

    private IEnumerable<string> Errors => Hosts.Log.Entries.Where(entry => entry.Level >= LogLevel.Error).Select(entry => entry.Text);

    [TestCase("")]
    [TestCase("<key")]
    [TestCase("<revocation><key id='none' /></revocation>")]
    public async Task A_damaged_file_does_not_keep_a_revoked_login_valid(string content)
    {
        (IHost first, IHost second) = (await StartWatchedAsync("a"), await StartWatchedAsync("b"));
        string leaked = second.Protect("admin");
        string file = Write("b", "key-copied.xml", content);

        first.Manager().RevokeAllKeys(DateTimeOffset.UtcNow);
        string fresh = first.Protect("Ada");

        await Eventually.Async(() => second.Read(fresh) == "Ada");
        Assert.That(second.Read(leaked), Is.Null);
        await AssertDegradedAsync(second, $"'{file}' is damaged");
        await EndAsync(second);
        Assert.That(Errors.Single(), Does.Contain(file));
        Assert.That(await File.ReadAllTextAsync(file), Is.EqualTo(content));
    }

    [Test]
    public async Task A_damaged_file_does_not_keep_a_new_instance_from_becoming_ready()
    {
        string cookie = (await StartAsync("a")).Protect("Ada");
        Write("a", "key-copied.xml", "");

        IHost next = await StartWatchedAsync("b");

        Assert.That((await HealthOfAsync(next)).Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(next.Read(cookie), Is.EqualTo("Ada"));
    }

    [Test]
    public async Task Instances_whose_folders_were_deleted_give_their_keys_to_the_next()
    {
        (IHost first, IHost second) = (await StartAsync("a"), await StartAsync("b"));
        string secret = first.Protect("secret");
        string[] files = NamesIn("a");
        await Eventually.Async(() => second.Read(secret) == "secret");
        Directory.Move(FolderOf("a"), FolderOf("removed a"));
        Directory.Move(FolderOf("b"), FolderOf("removed b"));

        IHost third = await StartAsync("c");

        Assert.That(new[] { first, second, third }.Select(host => host.Read(secret)), Has.All.EqualTo("secret"));
        await Eventually.Async(() => IsRestored("a") && IsRestored("b"));

        bool IsRestored(string name) => Directory.Exists(FolderOf(name)) && NamesIn(name).SequenceEqual(files);
    }

    [Test]
    public async Task A_graceful_shutdown_writes_back_keys_revocations_and_deletions()
    {
        IHost host = await StartWatchedAsync("a");
        Guid expired = host.MakeExpiredKey();
        host.Manager().RevokeKey(host.MakeKey());
        host.Manager().DeleteKeys(key => key.KeyId == expired);
        string[] files = NamesIn("a");
        Directory.Move(FolderOf("a"), FolderOf("removed"));

        await EndAsync(host);

        Assert.That(NamesIn("a"), Is.EqualTo(files).And.Length.EqualTo(5));
    }

    [Test]
    public async Task A_key_whose_file_is_damaged_is_written_under_another_name()
    {
        IHost host = await StartWatchedAsync("a");
        string cookie = host.Protect("Ada");
        string file = Write("a", $"key-{host.Keys().Single()}.xml", "<key");

        await EndAsync(host);

        Assert.That(await File.ReadAllTextAsync(file), Is.EqualTo("<key"));
        File.Delete(file);
        Seeds = [];
        Assert.That((await StartAsync("a")).Read(cookie), Is.EqualTo("Ada"));
    }

    [Test]
    public async Task A_copy_is_deleted_when_the_file_that_it_replaces_opens_again()
    {
        IHost host = await StartWatchedAsync("a");
        Guid key = host.Keys().Single();
        using (Lock(FileOf("a", key)))
        {
            Assert.That(host.Keys(), Is.EqualTo([key]));
            Assert.That(KeyFilesOf("a"), Has.Length.EqualTo(2));
            await AssertDegradedAsync(host, $"'{FileOf("a", key)}' cannot be opened");
        }

        Assert.That(host.Keys(), Is.EqualTo([key]));
        Assert.That(KeyFilesOf("a"), Is.EqualTo([FileOf("a", key)]));
    }

    [Test]
    public async Task A_key_can_be_revoked_although_a_damaged_file_has_that_name()
    {
        IHost host = await StartAsync("a");
        (string cookie, Guid key) = (host.Protect("Mallory"), host.Keys().Single());
        Write("a", $"revocation-{key}.xml", "");

        host.Manager().RevokeKey(key);

        Assert.That(host.Read(cookie), Is.Null);
    }

    [Test]
    public async Task Deleting_a_key_leaves_its_damaged_file_and_takes_effect()
    {
        IHost host = await StartAsync("a");
        (string cookie, Guid key) = (host.Protect("Ada"), host.Keys().Single());
        string file = Write("a", $"key-{key}.xml", "<key");

        Assert.That(host.Manager().DeleteKeys(_ => true), Is.True);

        Assert.That(KeyFilesOf("a"), Is.EquivalentTo([file, Path.ChangeExtension(file, "deleted-v1")]));
        Assert.That(host.Read(cookie), Is.Null);
    }

    [Test]
    public async Task A_revocation_that_was_once_in_the_folder_stays_and_spreads()
    {
        (IHost first, IHost second) = (await StartAsync("a"), await StartAsync("b"));
        (string cookie, Guid key) = (first.Protect("Mallory"), first.Keys().Single());
        CancellationToken isOutdated = first.Manager().GetCacheExpirationToken();
        string file = Write("a", "copied.xml", $"<revocation version='1'><key id='{key}' /></revocation>");
        Assert.That(first.Manager().GetAllKeys().Single().IsRevoked);

        File.Move(file, FolderOf("removed"));

        Assert.That(first.Read(cookie), Is.Null);
        await Eventually.Async(() => isOutdated.IsCancellationRequested && second.Read(cookie) is null);
    }

    [Test]
    public void Keys_are_not_written_back_before_a_deletion_is()
    {
        var log = new KeyLog(NullLoggerFactory.Instance);
        using var monitor = new KeyFolderMonitor(_timers, log);
        var keys = new KeyRepository(KeyFolder.Open(FolderOf("a"), NullLoggerFactory.Instance), new FolderWorker(_timers), monitor, log);
        string deleted = $"key-{Guid.NewGuid()}";
        DirectoryInfo obstacle = Directory.CreateDirectory(Path.Combine(FolderOf("a"), $"{deleted}.deleted-v1"));

        keys.Merge(new KeySet([KeyElement.From(new XElement("key", new XAttribute("id", Guid.NewGuid())))!], [deleted]));
        keys.Read();
        Assert.That(KeyFilesOf("a"), Is.Empty);

        obstacle.Delete();
        keys.Read();
        Assert.That(KeyFilesOf("a"), Has.Length.EqualTo(2));
    }

    [Test]
    public async Task The_check_is_healthy_again_without_a_request_when_the_file_is_gone()
    {
        IHost host = await StartWatchedAsync("a");
        string file = Write("a", "key-copied.xml", "");
        host.Keys();
        _timers.Fire();
        await host.AfterFolderCallsAsync();
        await AssertDegradedAsync(host, file);

        File.Delete(file);
        _timers.Fire();
        await host.AfterFolderCallsAsync();

        Assert.That((await HealthOfAsync(host)).Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(Hosts.Log.Lines, Has.One.Contains("works again"));
        Assert.That(_timers.Running, Is.Zero);
    }

    [Test]
    public async Task The_check_is_degraded_until_the_folder_takes_the_keys_again()
    {
        IHost host = await StartWatchedAsync("a");
        Guid key = host.Keys().Single();
        Directory.Move(FolderOf("a"), FolderOf("removed"));
        await File.WriteAllTextAsync(FolderOf("a"), "a file in place of the folder");
        Assert.That(host.Keys(), Is.EqualTo([key]));
        _timers.Fire();
        await host.AfterFolderCallsAsync();
        await AssertDegradedAsync(host, $"'{FolderOf("a")}'");

        File.Delete(FolderOf("a"));
        _timers.Fire();
        await host.AfterFolderCallsAsync();

        Assert.That((await HealthOfAsync(host)).Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(KeyFilesOf("a"), Is.EqualTo([FileOf("a", key)]));
        Assert.That(Errors.Count(), Is.EqualTo(1));
    }

    [Test]
    public async Task A_folder_that_works_has_no_running_timer()
    {
        IHost host = await StartWatchedAsync("a");

        host.MakeKey();

        Assert.That(_timers.Running, Is.Zero);
    }

    [Test]
    public async Task Many_damaged_files_cause_one_short_error()
    {
        IHost host = await StartAsync("a");

        for (int number = 0; number < 10; number++)
        {
            Write("a", $"{number}.xml", "");
            host.Keys();
        }

        Assert.That(Errors.Single(), Does.Contain("0.xml"));
        Assert.That(host.Services.GetRequiredService<KeyFolderMonitor>().Warning, Does.EndWith("that cannot be read: 7."));
    }

    [Test]
    public async Task A_file_that_cannot_be_opened_stops_the_start_and_is_named([Values] bool isLocked)
    {
        string file = Path.Combine(Directory.CreateDirectory(FolderOf("a")).FullName, "revocation.xml");
        using FileStream? held = isLocked ? Lock(file) : null;
        if (!isLocked)
        {
            Directory.CreateDirectory(file); // refused like a file of another user, also to an administrator
        }

        string fix = isLocked ? "Stop the program" : "Let the user";
        await Assert.ThatAsync(
            () => StartAsync("a"), Throws.InvalidOperationException.With.Message.Contains($"'{file}' cannot be opened. {fix}"));
    }

    [Test]
    public async Task A_damaged_file_rejects_all_logins_before_the_start()
    {
        IHost host = await StartAsync("a");
        string cookie = host.Protect("Ada");
        await EndAsync(host);
        Write("a", "revocation.xml", "");

        Assert.That(Build("a").Read(cookie), Is.Null);
    }

    private static FileStream Lock(string file) => new(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

    private static async Task<HealthReportEntry> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["gossip"];

    private static async Task AssertDegradedAsync(IHost host, string reason)
    {
        HealthReportEntry health = await HealthOfAsync(host);
        Assert.That(health.Status, Is.EqualTo(HealthStatus.Degraded));
        Assert.That(health.Description, Does.Contain(reason));
    }

    /// <summary>Starts an instance with a health check, whose folder is checked again only when the test says so.</summary>
    private Task<IHost> StartWatchedAsync(string name) => StartAsync(name, protection =>
    {
        protection.Services.AddHealthChecks().AddGossip();
        protection.Services.AddSingleton(provider => new KeyFolderMonitor(_timers, provider.GetRequiredService<KeyLog>()));
    });

    /// <summary>Replaces a file in one step, so that a running instance never finds it locked.</summary>
    private string Write(string instance, string name, string content)
    {
        string file = Path.Combine(FolderOf(instance), name);
        File.WriteAllText(FolderOf("draft"), content);
        File.Move(FolderOf("draft"), file, overwrite: true);
        return file;
    }

    private string[] NamesIn(string instance) => [.. Directory.GetFiles(FolderOf(instance)).Select(file => Path.GetFileName(file)).Order()];

    /// <summary>Time stands still, and timers fire when the test says so.</summary>
    private sealed class ManualTimers : TimeProvider
    {
        private readonly ConcurrentQueue<ManualTimer> _timers = new();

        public int Running => _timers.Count(timer => timer.IsRunning);

        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new ManualTimer(() => callback(state));
            timer.Change(dueTime, period);
            _timers.Enqueue(timer);
            return timer;
        }

        public void Fire()
        {
            foreach (ManualTimer timer in _timers.Where(timer => timer.IsRunning))
            {
                timer.Fire();
            }
        }

        private sealed class ManualTimer(Action callback) : ITimer
        {
            public bool IsRunning { get; private set; }

            public void Fire()
            {
                IsRunning = false;
                callback();
            }

            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                IsRunning = dueTime != Timeout.InfiniteTimeSpan;
                return true;
            }

            public void Dispose() => IsRunning = false;

            public ValueTask DisposeAsync()
            {
                Dispose();
                return ValueTask.CompletedTask;
            }
        }
    }
}
