using System.Diagnostics;
using System.Net;

namespace Gossip.ChaosTests.Platforms;

/// <summary>The process of a web application on loopback, for Linux or for Windows, and a visitor's client for it.</summary>
/// <param name="name">What the test's output calls it.</param>
/// <param name="cookies">The cookies of the visitor.</param>
internal class VisitedSite(string name, CookieContainer cookies) : IAsyncDisposable
{
    private readonly string _logFile = Path.Combine(TemporaryFolder.Create("log"), "log");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, CookieContainer = cookies })
    {
        BaseAddress = new Uri($"http://{FreePort.Next()}"),
    };

    private ChildProcess? _process;

    public ChildProcess Process => _process!;

    /// <summary>All that it has written.</summary>
    public string Log => File.Exists(_logFile) ? File.ReadAllText(_logFile) : Process.Transcript;

    /// <summary>Starts the process, and waits until it listens.</summary>
    /// <param name="wine">Where it runs, or <see langword="null"/> for Linux.</param>
    /// <param name="assembly">The application.</param>
    /// <param name="folder">Its working directory.</param>
    /// <param name="settings">Its settings, as arguments.</param>
    public async Task StartProgramAsync(Wine? wine, string assembly, string folder, params string[] settings)
    {
        string[] arguments = [$"--urls={_http.BaseAddress}", .. settings];
        ProcessStartInfo start = wine?.Run(["dotnet", Wine.PathOf(assembly), .. arguments], _logFile)
            ?? new ProcessStartInfo(WebProcess.Dotnet, [assembly, .. arguments]);
        start.WorkingDirectory = folder;
        _process = ChildProcess.Start(start);
        await Eventually.Async(() => Log.Contains("Application started", StringComparison.Ordinal) || Process.HasExited);
        Assert.That(Process.HasExited, Is.False, $"{name} runs");
    }

    /// <summary>Returns the text of a page, whatever its status is.</summary>
    public async Task<string> GetAsync(string path)
    {
        using HttpResponseMessage response = await _http.GetAsync(new Uri(path, UriKind.Relative));
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Waits until a page has a text.</summary>
    public Task ShowsAsync(string path, string text) =>
        Eventually.Async(async () => await GetAsync(path) == text, $"{name} shows '{text}' at {path}");

    /// <summary>Kills the process. The test's output gets its log.</summary>
    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        if (_process is not null)
        {
            await _process.DisposeAsync();
            await TestContext.Out.WriteLineAsync($"--- {name}\n{Log}");
        }
    }
}
