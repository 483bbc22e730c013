using System.Collections.Concurrent;
using Gossip.Messaging.Maps;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Keeps what is logged under the lock of a map until <see cref="Flush"/>. A logger may write to the same slow disk as the snapshot, and
/// must not hold up the map's writes and its leases.
/// </summary>
internal sealed class DeferredLogger(ILogger inner, MapState map) : ILogger
{
    private readonly ConcurrentQueue<Action> _waiting = new();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (map.IsLocked())
        {
            _waiting.Enqueue(() => inner.Log(logLevel, eventId, state, exception, formatter));
        }
        else
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }

    /// <summary>Must be called without the lock.</summary>
    public void Flush()
    {
        while (_waiting.TryDequeue(out Action? log))
        {
            log();
        }
    }
}
