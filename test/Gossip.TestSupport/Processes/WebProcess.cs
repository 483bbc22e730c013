using System.Net.Http.Json;

namespace Gossip.TestSupport.Processes;

/// <summary>A web application in a process of its own, and a client for it. A subclass adds what is specific to its application.</summary>
/// <param name="name">What the messages of failed tests call it.</param>
/// <param name="process">The process, which ends with this object.</param>
/// <param name="handler">How the client connects, if not directly.</param>
internal class WebProcess(string name, ChildProcess process, HttpMessageHandler? handler = null) : IAsyncDisposable
{
    /// <summary>The program that runs an assembly.</summary>
    public static string Dotnet => Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";

    public string Name => name;

    public ChildProcess Process => process;

    /// <summary>All that it has written.</summary>
    public string Transcript => process.Transcript;

    /// <summary>Where it answers requests. Set it before the first request, or call <see cref="FindUrlAsync"/>.</summary>
    public Uri Url
    {
        get => Http.BaseAddress ?? throw new InvalidOperationException($"The address of {name} is not known yet.");
        set => Http.BaseAddress = value;
    }

    protected HttpClient Http { get; } = new(handler ?? new SocketsHttpHandler { UseProxy = false });

    /// <summary>Waits until it has written a line that contains a text, and returns the line.</summary>
    public Task<string> WaitForLineAsync(string text) =>
        process.Output.WaitForAsync(line => line.Contains(text, StringComparison.Ordinal), Patience.Limit, $"{name} logs '{text}'");

    /// <summary>Waits for a line that starts with a text, apart from indentation, and takes the next word as <see cref="Url"/>.</summary>
    /// <returns>The words after the address.</returns>
    public async Task<string[]> FindUrlAsync(string prefix = "Now listening on: ")
    {
        string found = await process.Output.WaitForAsync(
            line => line.TrimStart().StartsWith(prefix, StringComparison.Ordinal), Patience.Limit, $"{name} listens");
        string[] words = found.TrimStart()[prefix.Length..].Split(' ');
        Url = new Uri(words[0]);
        return words[1..];
    }

    /// <summary>Returns whether it listens, and its health checks at /health pass.</summary>
    public async Task<bool> IsReadyAsync()
    {
        try
        {
            using HttpResponseMessage health = await Http.GetAsync("/health");
            return health.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Waits for <see cref="IsReadyAsync"/>. Fails immediately if the process ends.</summary>
    public Task WaitUntilReadyAsync() => Eventually.Async(
        () => process.HasExited ? throw new AssertionException($"The instance has ended:\n{Transcript}") : IsReadyAsync(),
        $"{name} is ready");

    /// <summary>Returns the text of a page, whatever its status is.</summary>
    public async Task<string> GetAsync(string path)
    {
        using HttpResponseMessage response = await Http.GetAsync(path);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Returns the JSON value of a page. The request must succeed.</summary>
    public async Task<T> GetAsync<T>(string path) => (await Http.GetFromJsonAsync<T>(path))!;

    /// <summary>Posts to a path. The request must succeed.</summary>
    public async Task PostAsync(string path)
    {
        using HttpResponseMessage response = await Http.PostAsync(path, null);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Posts to a path, and returns the JSON value of the answer. The request must succeed.</summary>
    public async Task<T> PostAsync<T>(string path)
    {
        using HttpResponseMessage response = await Http.PostAsync(path, null);
        response.EnsureSuccessStatusCode();
        return (await response.Content.ReadFromJsonAsync<T>())!;
    }

    /// <summary>Posts to a path, and returns whether that succeeded.</summary>
    public async Task<bool> AcceptsAsync(string path)
    {
        using HttpResponseMessage response = await Http.PostAsync(path, null);
        return response.IsSuccessStatusCode;
    }

    /// <summary>Waits until a page has a text.</summary>
    public Task ShowsAsync(string path, string text) =>
        Eventually.Async(async () => await GetAsync(path) == text, $"{name} shows '{text}' at {path}");

    /// <summary>Reads a path until its JSON value meets a condition.</summary>
    public Task UntilAsync<T>(string path, Func<T, bool> condition, string expectation) =>
        Eventually.Async(async () => condition(await GetAsync<T>(path)), $"{name} {expectation}");

    /// <summary>Asks for a graceful shutdown, and asserts that the process ends with the exit code 0.</summary>
    public async Task StopAsync()
    {
        await RequestStopAsync();
        Assert.That(await process.ExitAsync(Patience.Limit), Is.Zero, $"the exit code of {name}");
    }

    /// <inheritdoc cref="ChildProcess.KillAsync"/>
    public Task KillAsync() => process.KillAsync();

    /// <summary>Kills the process, if it still runs.</summary>
    public virtual ValueTask DisposeAsync()
    {
        Http.Dispose();
        return process.DisposeAsync();
    }

    /// <summary>Sends SIGTERM, as a platform does.</summary>
    protected virtual Task RequestStopAsync() => process.SignalAsync("TERM");
}
