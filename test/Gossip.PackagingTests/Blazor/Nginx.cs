using System.Diagnostics;
using System.Globalization;

namespace Gossip.PackagingTests.Blazor;

/// <summary>An nginx that gives each request to the next instance, configured as docs/operations/platforms.md says.</summary>
internal sealed class Nginx : IAsyncDisposable
{
    private readonly string _folder = TemporaryFolder.Create("nginx");
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { ConnectionClose = true } };
    private ChildProcess? _master;
    private int _generation;

    public Uri Address { get; } = new($"http://{FreePort.Next()}");

    /// <summary>Starts nginx, or changes its instances. Open connections stay.</summary>
    public async Task BalanceAsync(IEnumerable<WebInstance> instances)
    {
        string file = Path.Combine(_folder, "nginx.conf");
        await File.WriteAllTextAsync(file, $$"""
            daemon off;
            pid nginx.pid;
            events { }
            http {
              access_log off;
              {{string.Concat(((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(kind => $"{kind}_temp_path {kind}; "))}}
              {{Recipe(instances)}}
            }
            """);
        string[] former = _master is null ? [] : await FindWorkersAsync();
        await (_master?.SignalAsync("HUP") ?? Task.CompletedTask);
        _master ??= ChildProcess.Start("/usr/sbin/nginx", ["-p", _folder, "-c", file, "-e", "stderr"]);
        await Eventually.Async(async () => _master.HasExited ? throw new AssertionException(_master.Transcript) : await GenerationAsync() == $"{_generation}");

        // The former workers go on for a moment beside the new one, and give requests to the former instances.
        foreach (string id in former)
        {
            await Eventually.Async(() => HasStoppedAcceptingAsync(id));
        }
    }

    /// <summary>Breaks all connections, by killing the workers. New connections wait for the next worker.</summary>
    public async Task CutAsync()
    {
        string[] workers = await FindWorkersAsync();

        // The newest first. It would otherwise take a client's next connection, and cut that one too.
        foreach (string id in workers.AsEnumerable().Reverse())
        {
            try
            {
                using var worker = Process.GetProcessById(int.Parse(id, CultureInfo.InvariantCulture));
                worker.Kill();
            }
            catch (ArgumentException)
            {
                continue; // a worker of an earlier generation has just ended
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        if (_master is { HasExited: false })
        {
            await _master.SignalAsync("TERM");
            await _master.ExitAsync(Patience.Limit);
        }

        await (_master?.DisposeAsync() ?? default);
    }

    private static async Task<bool> HasStoppedAcceptingAsync(string worker)
    {
        try
        {
            string title = await File.ReadAllTextAsync($"/proc/{worker}/cmdline");
            return title.Contains("shutting down", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return true; // it has ended
        }
    }

    private async Task<string[]> FindWorkersAsync()
    {
        string children = await File.ReadAllTextAsync($"/proc/{_master!.Id}/task/{_master.Id}/children");
        return children.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    private string Recipe(IEnumerable<WebInstance> instances) => string.Join('\n', new DocumentationPage("docs/operations/platforms.md").Blocks
        .Single(block => block.Text.Contains("proxy_pass", StringComparison.Ordinal)).Text.Split('\n')
        .SelectMany(line => line.Trim().Split(' ') switch
        {
            ["server", "10.0.0.1:8080", var settings] => instances.Select(instance => $"server {instance.Url.Authority} {settings}"),
            ["server", not "{", ..] => [],
            ["listen", ..] => [$"listen {Address.Authority};", $$"""location = /generation { return 200 "{{++_generation}}"; }"""],
            _ => [line],
        }));

    private async Task<string?> GenerationAsync()
    {
        try
        {
            return await _client.GetStringAsync(new Uri(Address, "generation"));
        }
        catch (HttpRequestException)
        {
            return null; // it does not listen yet
        }
    }
}
