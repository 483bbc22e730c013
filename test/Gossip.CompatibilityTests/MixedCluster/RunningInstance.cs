using System.Net.Http.Json;

namespace Gossip.CompatibilityTests.MixedCluster;

/// <summary>One process of <see cref="InstanceProgram"/>.</summary>
internal sealed class RunningInstance(string name, string folder, ChildProcess process) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Patience.Limit };

    /// <summary>Its name in the cluster.</summary>
    public string Name => name;

    /// <summary>The folder of its keys and its map file.</summary>
    public string Folder => folder;

    /// <summary>The address of its HTTP server.</summary>
    public Uri Address => _http.BaseAddress!;

    /// <summary>The address of its node.</summary>
    public string Seed { get; private set; } = "";

    /// <summary>All that it has written.</summary>
    public string Transcript => process.Transcript;

    /// <summary>Waits until its host has started.</summary>
    public async Task ReadyAsync()
    {
        string line = await process.Output.WaitForAsync(line => line.StartsWith("ready ", StringComparison.Ordinal), Patience.Limit, $"{name} starts");
        string[] words = line.Split(' ');
        (_http.BaseAddress, Seed) = (new Uri(words[1]), words[2]);
    }

    public async Task<T> GetAsync<T>(string path) => (await _http.GetFromJsonAsync<T>(path))!;

    public async Task PostAsync(string path) => (await SendAsync(path)).Dispose();

    public async Task<T> PostAsync<T>(string path)
    {
        using HttpResponseMessage response = await SendAsync(path);
        return (await response.Content.ReadFromJsonAsync<T>())!;
    }

    /// <summary>Posts to a path, and returns whether that succeeded.</summary>
    public async Task<bool> AcceptsAsync(string path)
    {
        using HttpResponseMessage response = await _http.PostAsync(path, null);
        return response.IsSuccessStatusCode;
    }

    /// <summary>Reads a path until its value meets a condition.</summary>
    public Task UntilAsync<T>(string path, Func<T, bool> condition, string expectation) =>
        Eventually.Async(async () => condition(await GetAsync<T>(path)), Patience.Limit, $"{name} {expectation}");

    /// <summary>Stops the host in order, and waits for the end of the process.</summary>
    public async Task StopAsync()
    {
        process.CloseInput();
        Assert.That(await process.ExitAsync(Patience.Limit), Is.Zero, $"the exit code of {name}");
    }

    public Task KillAsync() => process.KillAsync();

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await process.DisposeAsync();
    }

    private async Task<HttpResponseMessage> SendAsync(string path) => (await _http.PostAsync(path, null)).EnsureSuccessStatusCode();
}
