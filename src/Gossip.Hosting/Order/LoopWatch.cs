using System.Collections.Concurrent;
using Gossip.Hosting.Running;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Hosting.Order;

/// <summary>Logs a loop that fails, and remembers the first of each cluster for the health check.</summary>
internal sealed class LoopWatch(ILoggerFactory? loggers = null)
{
    private readonly HostingLog _log = new((loggers ?? NullLoggerFactory.Instance).CreateLogger(HostingLog.Category));
    private readonly ConcurrentDictionary<string, string> _failures = [];

    /// <summary>Returns sentences for people; <see langword="null"/> if no loop of the cluster has failed.</summary>
    public string? FindFailure(string cluster) => _failures.GetValueOrDefault(cluster);

    /// <summary>Runs a loop to its end. Does not throw.</summary>
    public async Task RunAsync(string cluster, string work, Func<CancellationToken, Task> run, CancellationToken stopping)
    {
        try
        {
            await run(stopping);
        }
        catch (Exception exception)
        {
            bool wasToldToEnd = stopping.IsCancellationRequested && exception is OperationCanceledException or ObjectDisposedException;
            if (!wasToldToEnd)
            {
                _log.LoopFailed(work, ClusterAccessor.Describe(cluster), exception);
                _failures.TryAdd(cluster, $"The loop that {work} has failed. Restart this instance. {exception.Message}");
            }
        }
    }
}
