using Gossip.Transports;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>
/// Leaves out the framework's warning that the keys of a folder end with its container. That is not true while the registry has a copy.
/// </summary>
internal sealed class WithoutContainerWarning(ILoggerFactory loggers) : ILoggerFactory
{
    private const string EventName = "UsingEphemeralFileSystemLocationInContainer";

    public ILogger CreateLogger(string categoryName) => new Filter(loggers.CreateGuardedLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    /// <summary>The factory belongs to the application.</summary>
    public void Dispose()
    {
    }

    private sealed class Filter(ILogger logger) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name != EventName)
            {
                logger.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
