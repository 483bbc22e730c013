using System.Net;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests;

/// <summary>What a simulation cannot show, because it runs the application's code on its one thread.</summary>
public sealed class RealThreadTests
{
    private static GossipOptions Options => Unhurried.Node() with { BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] };

    [Test]
    public async Task Overlapping_changes_of_tags_are_made_once_and_in_order()
    {
        await using Cluster node = await Cluster.StartAsync(Options);
        int calls = 0;

        await Task.WhenAll(Enumerable.Range(1, 100).Select(number => node.ChangeTagsAsync(tags =>
        {
            Interlocked.Increment(ref calls);
            tags["numbers"] = $"{(tags.TryGetValue("numbers", out string? before) ? before : "")}{number}";
        })));

        Assert.That((node.LocalMember.Tags["numbers"], calls), Is.EqualTo((string.Concat(Enumerable.Range(1, 100)), 100)));
    }

    [Test]
    public async Task A_shutdown_ends_although_the_logger_blocks()
    {
        using var log = new BlockingLog();
        Cluster node = await Cluster.StartAsync(Options with { LoggerFactory = log, Limits = new() { LeaveTimeout = TimeSpan.FromSeconds(0.5) } });

        log.Open.Reset();

        await Assert.ThatAsync(() => node.ShutdownAsync().WaitAsync(Patience.Limit), Throws.Nothing);
    }

    private sealed class BlockingLog : ILoggerFactory, ILogger
    {
        public ManualResetEventSlim Open { get; } = new(true);

        public void AddProvider(ILoggerProvider provider) { }

        public ILogger CreateLogger(string name) => this;

        public IDisposable? BeginScope<T>(T state) where T : notnull => null;

        public bool IsEnabled(LogLevel level) => level >= LogLevel.Information;

        public void Log<T>(LogLevel level, EventId id, T state, Exception? exception, Func<T, Exception?, string> format) => Open.Wait();

        public void Dispose() => Open.Set();
    }
}
