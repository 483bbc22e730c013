using System.Net;
using Gossip.AspNetCore.Tests.Samples;
using Gossip.Caching.Distributed;
using Gossip.Hosting;
using Gossip.Messaging;
using Gossip.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.AspNetCore.Tests;

/// <summary>The web applications of one test, on loopback. They see no environment variables, and each has folders of its own.</summary>
internal sealed class Applications : IAsyncDisposable
{
    private readonly List<WebApplication> _built = [];
    private readonly PackageLog _packages = new();

    public RecordedLog Log { get; } = new();

    public string Key { get; } = Convert.ToBase64String(Keyring.GenerateKey());

    /// <summary>What the packages have logged from warnings up. The node and the web server are left out: they warn of a busy machine.</summary>
    public string[] Warnings => [.. _packages.Log.Entries.Where(entry => entry.Level >= LogLevel.Warning).Select(entry => entry.Text)];

    /// <summary>A browser that keeps its cookies for all ports.</summary>
    public HttpClient Browser { get; } = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Patience.Limit };

    /// <summary>The settings of an instance in production that joins another one, or is the first.</summary>
    public string[] Production(WebApplication? seed = null) =>
    [
        $"GOSSIP_KEY={Key}",
        $"Gossip:BindEndPoints={new IPEndPoint(IPAddress.Loopback, 0)}",
        seed is null ? $"Gossip:Registry={TemporaryFolder.Create("registry")}" : $"Gossip:Seeds={seed.Cluster().LocalMember.EndPoint}",
    ];

    /// <summary>Builds an application. Settings are as on the command line, and include <c>environment</c> and <c>applicationName</c>.</summary>
    public WebApplication Build(Action<WebApplicationBuilder> configure, params string[] settings)
    {
        IConfiguration given = new ConfigurationBuilder().AddCommandLine([$"Gossip:KeyFolder={TemporaryFolder.Create("keys")}", .. settings]).Build();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions
        {
            ApplicationName = given["applicationName"] ?? typeof(Site).Assembly.GetName().Name,
            EnvironmentName = given["environment"] ?? Environments.Production,
            ContentRootPath = given["contentRoot"] ?? TemporaryFolder.Create("content"),
        });
        builder.Configuration.AddInMemoryCollection(given.AsEnumerable());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0));
        builder.Host.UseDefaultServiceProvider(options => options.ValidateScopes = options.ValidateOnBuild = true);
        builder.Logging.AddProvider(Log).AddProvider(_packages);
        builder.Services.AddRouting().Configure<GossipOptions>(options => options.Patient());
        builder.Services.Configure<MessengerOptions>(options => options.StartTimeout = Patience.Limit);
        builder.Services.Configure<GossipDistributedCacheOptions>(options => options.CatchUpTimeout = TimeSpan.FromMinutes(1));
        configure(builder);
        WebApplication app = builder.Build();
        lock (_built)
        {
            _built.Add(app);
        }

        return app;
    }

    public async Task<WebApplication> StartAsync(Action<WebApplicationBuilder> configure, params string[] settings)
    {
        WebApplication app = Build(configure, settings);
        await app.StartAsync().WaitAsync(Patience.Limit);
        return app;
    }

    /// <summary>Starts an application with the one line and nothing else.</summary>
    public Task<WebApplication> StartAsync(params string[] settings) => StartAsync(builder => builder.AddGossip(), settings);

    public Task<string> GetAsync(WebApplication app, string path) => Browser.GetStringAsync(new Uri(app.Urls.Single() + path));

    public async ValueTask DisposeAsync()
    {
        Browser.Dispose();
        _packages.Dispose();
        foreach (WebApplication app in Enumerable.Reverse(_built))
        {
            await app.DisposeAsync();
        }
    }

    private sealed class PackageLog : ILoggerProvider
    {
        public RecordedLog Log { get; } = new();

        public ILogger CreateLogger(string categoryName) =>
            categoryName.StartsWith("Gossip.", StringComparison.Ordinal) && categoryName != "Gossip.Transports" ? Log : NullLogger.Instance;

        public void Dispose() => Log.Dispose();
    }
}

/// <summary>Short ways to the services of an application.</summary>
internal static class ApplicationExtensions
{
    public static T Get<T>(this IHost app)
        where T : notnull => app.Services.GetRequiredService<T>();

    public static SharingSummary Summary(this IHost app) => app.Get<SharingSummary>();

    public static int OtherInstances(this IHost app) => app.Get<Messenger>().GetLinkedMembers(MessageScope.Application).Count;
}
