namespace Gossip.Caching.Notices;

/// <summary>
/// Reports changes that still wait for the start when the process ends. A command often returns without disposing its host, and then
/// nothing flushes the log. So the text also goes to the standard error.
/// </summary>
internal sealed class ExitWatch : IDisposable
{
    private readonly Action _log;
    private readonly string _text;

    /// <param name="log">Logs the loss.</param>
    /// <param name="text">The same for the standard error.</param>
    public ExitWatch(Action log, string text)
    {
        _log = log;
        _text = text;
        AppDomain.CurrentDomain.ProcessExit += Report;
    }

    public void Dispose() => AppDomain.CurrentDomain.ProcessExit -= Report;

    private void Report(object? sender, EventArgs arguments)
    {
        Console.Error.WriteLine($"Gossip: {_text}");
        _log();
    }
}
