using System.Diagnostics;

namespace Gossip.PackagingTests;

/// <summary>A process of a web application that has its health checks at /health.</summary>
internal sealed class WebInstance : IAsyncDisposable
{
    private readonly HttpClient _client = new();

    /// <summary>Starts the process.</summary>
    /// <param name="program">The application's assembly, or its native binary.</param>
    /// <param name="folder">Its working directory.</param>
    /// <param name="home">The folder of its user. Instances with different ones are like instances on different machines.</param>
    /// <param name="variables">Its settings.</param>
    public WebInstance(string program, string folder, string home, params (string Name, string Value)[] variables)
    {
        Address = new Uri($"http://{FreePort.Next()}");
        string[] command = [.. program.EndsWith(".dll", StringComparison.Ordinal) ? ["dotnet"] : Array.Empty<string>(), program, "--urls", $"{Address}"];
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = folder };
        start.Environment["HOME"] = start.Environment["LOCALAPPDATA"] = Directory.CreateDirectory(home).FullName;
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        Process = ChildProcess.Start(start);
    }

    public Uri Address { get; }

    public ChildProcess Process { get; }

    public async Task<bool> IsReadyAsync()
    {
        try
        {
            using HttpResponseMessage health = await _client.GetAsync(new Uri(Address, "health"));
            return health.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false; // it does not listen
        }
    }

    public Task WaitUntilReadyAsync() => Eventually.Async(
        async () => Process.HasExited ? throw new AssertionException($"The instance has ended:\n{Process.Transcript}") : await IsReadyAsync(), $"{Address} is ready");

    /// <summary>Kills the process. The test's output gets its log.</summary>
    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        _client.Dispose();
        await TestContext.Out.WriteLineAsync($"{Address}\n{Process.Transcript}");
    }
}
