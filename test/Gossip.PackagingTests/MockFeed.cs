using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gossip.PackagingTests;

/// <summary>A NuGet feed with a symbol server, on loopback. It needs a key, and answers a duplicate with 409.</summary>
internal sealed class MockFeed(WebApplication server) : IAsyncDisposable
{
    public const string Key = "key";

    private readonly ConcurrentDictionary<string, bool> _files = new();

    public bool RefusesSymbols { get; set; }

    /// <summary>Each accepted file, as "endpoint/content".</summary>
    public IEnumerable<string> Files => _files.Keys;

    public string Address => $"{Origin}/index.json";

    /// <summary>A nuget.config with only this feed.</summary>
    public string Configuration => $"""
        <configuration>
          <packageSources><clear /><add key="mock" value="{Address}" allowInsecureConnections="true" /></packageSources>
        </configuration>
        """;

    private string Origin => server.Urls.Single();

    private string ServiceIndex => $$"""
        {
          "version": "3.0.0",
          "resources": [
            { "@id": "{{Origin}}/packages", "@type": "PackagePublish/2.0.0" },
            { "@id": "{{Origin}}/symbols", "@type": "SymbolPackagePublish/4.9.0" }
          ]
        }
        """;

    public static async Task<MockFeed> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        WebApplication server = builder.Build();
        var feed = new MockFeed(server);
        server.Urls.Add("http://127.0.0.1:0");
        server.MapGet("/index.json", () => feed.ServiceIndex);
        server.MapPut("/{endpoint}", feed.ReceiveAsync);
        await server.StartAsync();
        return feed;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private async Task<IResult> ReceiveAsync(string endpoint, HttpRequest request)
    {
        IFormCollection form = await request.ReadFormAsync();
        bool isRefused = RefusesSymbols && endpoint == "symbols";
        if (isRefused || request.Headers["X-NuGet-ApiKey"] != Key)
        {
            return Results.BadRequest();
        }

        using var reader = new StreamReader(form.Files.Single().OpenReadStream());
        return _files.TryAdd($"{endpoint}/{await reader.ReadLineAsync()}", true) ? Results.Created() : Results.Conflict();
    }
}
