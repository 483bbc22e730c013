using System.Security.Cryptography;
using Gossip.Security;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.DataProtection.Tests;

/// <summary>Instances that protect data for each other. Each has a folder of its own, as on machines of their own.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
internal abstract class InstanceTest : IAsyncDisposable
{
    /// <summary>The name of the topic and of the request.</summary>
    protected const string Wire = "gossip: data protection keys";

    private readonly string _folder = TemporaryFolder.Create("keys");

    protected HostFixture Hosts { get; } = new();

    /// <summary>The seeds of the next instance. If there are none, that instance becomes the seed.</summary>
    protected string[] Seeds { get; set; } = [];

    public ValueTask DisposeAsync() => Hosts.DisposeAsync();

    protected string FolderOf(string name) => Path.Combine(_folder, name);

    protected string[] KeyFilesOf(string name) => [.. Directory.GetFiles(FolderOf(name)).Where(file => Path.GetFileName(file) != ".gitignore")];

    protected string FileOf(string name, Guid key) => Path.Combine(FolderOf(name), $"key-{key}.xml");

    /// <summary>Stops an instance gracefully, and ends all its work, as the end of its process does.</summary>
    protected static async Task EndAsync(IHost host)
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    /// <summary>Gives an instance the registry in the folder "registry".</summary>
    protected void WithRegistry(IDataProtectionBuilder protection) =>
        protection.Services.AddGossip().ConfigureHosting(hosting => hosting.Registry = FolderOf("registry"));

    protected async Task<IHost> StartAsync(string name, Action<IDataProtectionBuilder>? configure = null)
    {
        IHost host = Build(name, configure);
        await host.StartAsync();
        Seeds = Seeds is [] ? [host.Cluster().LocalMember.EndPoint.ToString()] : Seeds;
        return host;
    }

    protected IHost Build(string name, Action<IDataProtectionBuilder>? configure = null)
    {
        string[] seeds = Seeds;
        return Hosts.Build(services =>
        {
            services.AddGossip(Hosts.Quick(name))
                .Configure(options => (options.Keyring, options.Seeds) = (new Keyring(new byte[32]), seeds))
                .AddMessaging(options => options.StartTimeout = options.FlushTimeout = options.RequestTimeout = Patience.Limit);
            IDataProtectionBuilder protection = services.AddDataProtection().PersistKeysToGossip(FolderOf(name));
            services.AddSingleton(new FolderWorker(new SlowTime()));
            configure?.Invoke(protection);
        });
    }
}

/// <summary>Short ways to the data protection of an instance.</summary>
internal static class InstanceExtensions
{
    public static XmlKeyManager Manager(this IHost host) => (XmlKeyManager)host.Services.GetRequiredService<IKeyManager>();

    public static IDeletableXmlRepository Store(this IHost host) =>
        (IDeletableXmlRepository)host.Services.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository!;

    /// <summary>Waits for the calls to the key folder so far, and makes a change before the next one.</summary>
    public static async Task AfterFolderCallsAsync(this IHost host, Action? change = null)
    {
        Task<Exception?> call = host.Services.GetRequiredService<FolderWorker>().Queue(Change, hangs: () => { }, CancellationToken.None);
        Assert.That(await call.WaitAsync(Patience.Limit), Is.Null);

        Exception? Change()
        {
            change?.Invoke();
            return null;
        }
    }

    public static Guid[] Keys(this IHost host) => [.. host.Manager().GetAllKeys().Select(key => key.KeyId)];

    /// <summary>Makes a key that protects from now on.</summary>
    public static Guid MakeKey(this IHost host) => host.Manager().CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(90)).KeyId;

    public static Guid MakeExpiredKey(this IHost host) => host.Manager().CreateNewKey(DateTimeOffset.UtcNow.AddYears(-3), DateTimeOffset.UtcNow.AddYears(-2)).KeyId;

    public static string Protect(this IHost host, string text) => host.Services.GetDataProtector("cookies").Protect(text);

    /// <returns><see langword="null"/> if the cookie is rejected.</returns>
    public static string? Read(this IHost host, string cookie)
    {
        try
        {
            return host.Services.GetDataProtector("cookies").Unprotect(cookie);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
