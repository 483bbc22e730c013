using System.Reflection;
using System.Reflection.Emit;
using Coravel;
using Gossip.AspNetCore.MemoryCaching;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.AspNetCore.Tests.Summary;

/// <summary>The start message names the common things that stay local.</summary>
public sealed class LocalPartsTests
{
    [TestCase(typeof(LocalPartsTests), true)]
    [TestCase(typeof(Piranha.App), true)]
    [TestCase(typeof(Assert), false)]
    public void Beside_HybridCache_the_memory_cache_is_named_if_code_uses_it(Type code, bool isNamed)
    {
        Type[] others = [typeof(HybridCacheOptions), typeof(FusionCache), typeof(GossipWebOptions), typeof(GossipHybridCacheExtensions)];
        Assembly[] loaded = [.. others.Append(code).Select(type => type.Assembly)];

        string? line = MemoryCacheUse.Describe(new ServiceCollection().AddHybridCache().Services, isOn: false, loaded);

        Assert.That(line, isNamed ? Does.StartWith("IMemoryCache") : Is.Null);
    }

    [TestCase(false, "Quartz Coravel")]
    [TestCase(true, "Coravel")]
    public async Task A_scheduler_is_named_unless_it_may_be_clustered_and_is_checked(bool isChecked, string names)
    {
        IReadOnlyList<string> local = await FindAsync(services => services.AddScheduler().AddQuartz().AddQuartzHostedService(), isChecked);

        Assert.That(local.Select(line => line.Split(':')[0]), Is.EqualTo(names.Split(' ')));
    }

    [TestCase("type", "Reminders")]
    [TestCase("generic", "Sender<String>")]
    [TestCase("instance", "Reminders")]
    [TestCase("factory", "Reminders")]
    [TestCase("untyped factory", "a hosted service that LocalPartsTests adds")]
    public async Task A_hosted_service_is_named_however_it_was_added(string way, string name)
    {
        IReadOnlyList<string> local = await FindAsync(services => _ = way switch
        {
            "type" => services.AddHostedService<Reminders>(),
            "generic" => services.AddHostedService(_ => new Sender<string>()),
            "instance" => services.AddSingleton<IHostedService>(new Reminders()),
            "factory" => services.AddHostedService(_ => new Reminders()),
            _ => services.AddSingleton<IHostedService>(_ => new Reminders()),
        });

        Assert.That(local.Single(), Does.StartWith($"{name}: runs on every instance."));
    }

    [Test]
    public async Task A_service_of_a_project_with_the_applications_version_is_named([Values] bool hasSameVersion)
    {
        Version? version = hasSameVersion ? typeof(Reminders).Assembly.GetName().Version : new Version(77, 0);
        var name = new AssemblyName("Infrastructure") { Version = version };
        Type service = AssemblyBuilder.DefineDynamicAssembly(name, AssemblyBuilderAccess.Run).DefineDynamicModule("Infrastructure")
            .DefineType("Outbox", TypeAttributes.Public, typeof(Reminders)).CreateType();

        IReadOnlyList<string> local = await FindAsync(services => services.AddSingleton(typeof(IHostedService), service));

        Assert.That(local, Has.Exactly(hasSameVersion ? 1 : 0).StartsWith("Outbox: runs on every instance."), service.Assembly.FullName);
    }

    [TestCase(false, "FusionCache, plain, automatic, own")]
    [TestCase(true, "FusionCache, plain, own")]
    public async Task Each_FusionCache_without_a_backplane_is_named(bool isOneRegistered, string names)
    {
        using var own = new FusionCache(new FusionCacheOptions { CacheName = "own" });

        IReadOnlyList<string> local = await FindAsync(services =>
        {
            services.AddFusionCache().AsHybridCache();
            services.AddFusionCache("plain");
            services.AddFusionCache("connected").WithBackplane(Connect);
            services.AddFusionCache("automatic").TryWithAutoSetup();
            services.AddSingleton<IFusionCache>(own);
            if (isOneRegistered)
            {
                services.AddSingleton(Connect);
            }
        });

        Assert.That(local.Single(), Does.StartWith($"FusionCache without a backplane ({names})."));

        static IFusionCacheBackplane Connect(IServiceProvider provider) => throw new AssertionException("The backplane was created.");
    }

    private static async Task<IReadOnlyList<string>> FindAsync(Action<IServiceCollection> add, bool isChecked = false)
    {
        await using var apps = new Applications();
        return apps.Build(builder => add(builder.AddGossip().Services), "Gossip:Alone=true", $"Gossip:Checked={isChecked}").Summary().Local;
    }

    private sealed class Sender<T> : Reminders;
}

/// <summary>A hosted service that is no <see cref="BackgroundService"/>.</summary>
public class Reminders : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
