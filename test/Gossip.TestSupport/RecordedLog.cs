using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.TestSupport;

/// <summary>Keeps all that is logged. A node takes it as its logger factory, and a host as a provider.</summary>
internal sealed class RecordedLog : ILoggerFactory, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, int Id, string Text)> _entries = new();
    private readonly ConcurrentQueue<(DateTime Time, string Text, Exception? Exception)> _transcript = new();

    /// <summary>The messages, each followed by the message of its exception.</summary>
    public IEnumerable<(LogLevel Level, int Id, string Text)> Entries => _entries;

    /// <summary>The texts of the entries until now.</summary>
    public IReadOnlyList<string> Lines => _entries.Select(entry => entry.Text.TrimEnd()).ToList();

    /// <summary>The messages and notes with their times and whole exceptions, to explain a failed test.</summary>
    public string Transcript => string.Join('\n', _transcript.Select(line => $"{line.Time:HH:mm:ss.fff} {line.Text} {line.Exception}"));

    /// <summary>Adds a line to the transcript only.</summary>
    public void Note(string text) => _transcript.Enqueue((DateTime.UtcNow, text, null));

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        string message = formatter(state, exception);
        _transcript.Enqueue((DateTime.UtcNow, $"{logLevel} {message}", exception));
        _entries.Enqueue((logLevel, eventId.Id, $"{message} {exception?.Message}"));
    }

    public void Dispose()
    {
    }
}
