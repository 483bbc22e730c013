using Microsoft.Extensions.Logging;

namespace Gossip.InstanceTests.World;

/// <summary>A message that an instance has logged. The ids of the distributed cache have <see cref="OfCache"/> added.</summary>
internal sealed record LogLine(Instance Instance, double Time, int Id, LogLevel Level, string Text)
{
    public const int OfCache = 1000;

    public const int OfHosting = 2 * OfCache;
}

/// <summary>Passes on what Gossip logs in one process.</summary>
internal sealed class InstanceLoggers(Action<int, LogLevel, string> log) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(log, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    private sealed class Logger(Action<int, LogLevel, string> log, string category) : ILogger
    {
        private readonly int _firstId = category switch
        {
            "Gossip" => 0,
            "Gossip.Caching.Distributed" => LogLine.OfCache,
            _ => LogLine.OfHosting,
        };

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                log(_firstId + eventId.Id, logLevel, $"{formatter(state, exception)} {exception}".TrimEnd());
            }
        }
    }
}
