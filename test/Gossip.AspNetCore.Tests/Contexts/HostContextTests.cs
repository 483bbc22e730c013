using System.Data.Common;
using System.Diagnostics;
using System.Net;
using Gossip.AspNetCore.Tests.Forwarding;
using Gossip.Caching.Distributed;
using Gossip.Hosting.Order;
using Gossip.Messaging;
using Gossip.TestSupport.Doubles;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static Gossip.AspNetCore.Tests.Contexts.ContextWitness;

namespace Gossip.AspNetCore.Tests.Contexts;

/// <summary>Which of the application's code runs in the context of the host's start, and which in none.</summary>
[Category("Medium")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class HostContextTests
{
    private readonly ContextWitness _witness = new();

    private Applications Apps { get; } = new();

    [TearDown]
    public async Task StopAsync() => await Apps.DisposeAsync();

    [Test]
    public async Task Jobs_get_the_context_of_the_start_and_not_that_of_the_stop()
    {
        WebApplication app = await StartAsync(services => services
            .AddHostedServiceOnOneInstance<WitnessedService>().AddScheduledJob<WitnessedHandler>("* * * * * *"));
        await _witness.AssertAsync(Ambient.OfStart, "job", "scheduled job");

        await AsRequestAsync(() => app.StopAsync());

        await _witness.AssertAsync(Ambient.OfStart, "job's stop");
    }

    [Test]
    public async Task Handlers_of_events_and_messages_get_the_context_of_the_start()
    {
        WebApplication app = await StartAsync(AddHandlers);
        WebApplication other = await Apps.StartAsync(Apps.Production(app));

        await AsRequestAsync(() => other.Cluster().SendAsync(app.Cluster().LocalMember, new byte[1], Delivery.Reliable));

        await _witness.AssertAsync(Ambient.OfStart, "event handler", "message handler");
    }

    [Test]
    public async Task A_request_handler_gets_the_context_of_the_start_and_not_its_first_user()
    {
        WebApplication app = await StartAsync(_ => { });
        WebApplication other = await Apps.StartAsync(Apps.Production(app));

        await AsRequestAsync(async () =>
        {
            RequestOf(app).Answer((who, _, _) => new(_witness.Note(who, true)));
            await RequestOf(app).AskAsync(app.Cluster().LocalMember, "own request");
            await RequestOf(other).AskAsync(app.Cluster().LocalMember, "remote request");
        });

        await _witness.AssertAsync(Ambient.OfStart, "own request", "remote request");
    }

    [Test]
    public async Task Loads_and_preconditions_get_the_context_of_the_start()
    {
        WebApplication app = await StartAsync(services => services.OpenWithMessenger((_, messenger) =>
        {
            messenger.LoadBeforeReady("rates", _ => _witness.NoteAsync("load"));
            messenger.RequireBeforeReady("prices", _ => _witness.NoteAsync("required load"));
            var options = new ReplicatedMapOptions { ConfirmWrites = true };
            messenger.Map<string>("stock", options.RequireBeforeUse("It waits.", _ => _witness.NoteAsync("precondition")));
        }));

        await AsRequestAsync(() =>
        {
            app.Get<Messenger>().LoadBeforeReady("taxes", _ => _witness.NoteAsync("late load"));
            return Task.CompletedTask;
        });

        await _witness.AssertAsync(Ambient.OfStart, "load", "required load", "precondition", "late load");
    }

    [Test]
    public async Task The_steps_and_loops_of_a_part_get_the_context_of_the_start()
    {
        HostedPart? added = null;
        WebApplication app = await StartAsync(services => HostedPart.Add(services, "", (_, part) =>
        {
            added = part;
            part.On(HostStep.OpenParts, () => _witness.Note("first step"));
            part.On(HostStep.CloseParts, () => _witness.Note("last step"));
        }));
        int runs = 0;

        await AsRequestAsync(async () =>
        {
            added!.StartLoop(
                "fails once", _ => runs++ == 0 ? throw _witness.Note("loop", new IOException()) : _witness.NoteAsync("restart"));
            await _witness.WaitForAsync("restart");
            await app.StopAsync();
        });

        await _witness.AssertAsync(Ambient.OfStart, "first step", "loop", "restart", "last step");
    }

    [Test]
    public async Task The_health_checks_of_a_published_service_get_the_context_of_the_start()
    {
        await StartAsync(services =>
        {
            services.AddGossip().PublishService("orders", 5000).PublishWhileHealthy("orders", TimeSpan.FromMilliseconds(100));
            services.AddHealthChecks().AddCheck("database", () => _witness.Note("health check", HealthCheckResult.Healthy()), ["orders"]);
        });

        await _witness.AssertAsync(Ambient.OfStart, "health check");
    }

    [Test]
    public async Task ListStore_and_the_store_get_the_context_of_the_start_during_a_move()
    {
        var store = new WitnessedStore(_witness);
        store.Entries["cart"] = "apples"u8.ToArray();
        WebApplication bridge = await StartAsync(
            services => services.AddSession().AddSingleton<IDistributedCache>(store)
                .Configure<GossipDistributedCacheOptions>(options => options.ListStore = (_, _) => store.List()),
            "Gossip:DistributedCache:Store=Shared");

        WebApplication next = await Apps.StartAsync(builder => builder.AddGossip().Services.AddSession(), Apps.Production(bridge));

        Assert.That(await next.Get<IDistributedCache>().GetStringAsync("cart"), Is.EqualTo("apples"));
        await _witness.AssertAsync(Ambient.OfStart, "ListStore", "store", "store's cart");
    }

    [Test]
    public async Task The_registry_gets_the_context_of_the_start_until_its_entry_is_removed()
    {
        WebApplication app = await StartAsync(
            services => services.AddSession().AddSingleton<DbDataSource>(_ => new WitnessedRegistry(_witness)),
            "Gossip:Registry=database",
            $"Gossip:DistributedCache:Folder={TemporaryFolder.Create("snapshots")}");

        await AsRequestAsync(async () =>
        {
            await app.Get<IDistributedCache>().SetStringAsync("cart", "apples");
            await app.StopAsync();
        });

        await _witness.AssertAsync(Ambient.OfStart, "registry");
    }

    [Test]
    public async Task The_former_store_of_the_keys_gets_the_context_of_the_start()
    {
        await StartAsync(
            services => services.Configure<KeyManagementOptions>(options => options.XmlRepository = new WitnessedKeyStore(_witness))
                .AddDataProtection(),
            "Gossip:CopyLoginKeys=true",
            "Gossip:DataProtectionName=shop");

        await _witness.AssertAsync(Ambient.OfStart, "key store's read", "key store's write");
    }

    [Test]
    public async Task A_second_level_gets_the_context_of_the_start_whoever_has_created_the_cache([Values] bool isBeforeStart)
    {
        WebApplication app = Build(services => services.AddSingleton<IDistributedCache>(new WitnessedStore(_witness)).AddHybridCache());
        Task CreateAsync() => AsRequestAsync(() => Task.FromResult(app.Get<HybridCache>()));
        if (isBeforeStart)
        {
            await CreateAsync();
        }

        await _witness.AsMainAsync(() => app.StartAsync());
        await CreateAsync();
        WebApplication other = await Apps.StartAsync(
            builder => builder.AddGossip().Services.AddHybridCache(), [.. Apps.Production(app), "Gossip:Share:Sessions=false"]);

        // This instance has no second level, so the other one removes the entry from its own.
        await other.Get<HybridCache>().RemoveAsync("price");

        await _witness.AssertAsync(Ambient.OfStart, "store's price");
    }

    /// <summary>A listener hears the whole process.</summary>
    [Test]
    [NonParallelizable]
    public async Task A_request_and_an_eviction_stay_in_the_trace_of_their_message()
    {
        const string Shared = "Gossip:Share:MemoryCache=true";
        WebApplication app = Build(services => services.AddMemoryCache(), Shared);
        IMemoryCache cache = app.Get<IMemoryCache>();
        await _witness.AsMainAsync(() => app.StartAsync());
        WebApplication other = await Apps.StartAsync(
            builder => builder.AddGossip().Services.AddMemoryCache(), [.. Apps.Production(app), Shared]);
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip.Messaging",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        RequestOf(app).Answer((_, _, _) => new(_witness.Note($"request {Activity.Current?.TraceId}", true)));
        cache.Set("price", 1, new MemoryCacheEntryOptions()
            .RegisterPostEvictionCallback((_, _, _, _) => _witness.Note($"eviction {Activity.Current?.TraceId}")));
        ActivityTraceId trace = default;

        await AsRequestAsync(async () =>
        {
            trace = Activity.Current!.TraceId;
            await RequestOf(other).AskAsync(app.Cluster().LocalMember, "");
            other.Get<IMemoryCache>().Remove("price");
        });

        await _witness.AssertAsync(Ambient.OfStart, $"request {trace}", $"eviction {trace}");
    }

    [Test]
    public async Task A_host_that_only_calls_StartAsync_gives_its_context_to_the_handlers()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_witness).AddGossip(options => options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)])
            .AddEventHandler<WitnessedHandler>();
        using IHost host = builder.Build();

        await _witness.AsMainAsync(() => host.Services.GetServices<IHostedService>().Single().StartAsync(CancellationToken.None));

        await _witness.AssertAsync(Ambient.OfStart, "event handler");
    }

    [Test]
    public async Task A_forwarded_request_gets_no_context()
    {
        await using var farm = new Farm { Map = app => app.Map("/note", () => _witness.Note($"request at {app.Urls.First()}")) };
        (WebApplication owner, WebApplication entry) = await _witness.AsMainAsync(farm.StartPairAsync);

        await farm.GetAsync(entry, $"/note?upload={await farm.IdOfAsync(owner)}");

        await _witness.AssertAsync(Ambient.None, $"request at {owner.Urls.First()}");
    }

    [Test]
    public async Task The_callbacks_of_the_core_get_no_context()
    {
        WebApplication first = await StartAsync(AddCallbacks, "Gossip:BindEndPoints=", "Gossip:NodeName=first");
        WebApplication second = await StartAsync(AddCallbacks, "Gossip:BindEndPoints=", "Gossip:NodeName=second", SeedSetting(first));
        await Eventually.Async(() => first.OtherInstances() == 1);

        await second.Cluster().BroadcastAsync(new byte[1]);

        await _witness.AssertAsync(Ambient.None, "filter", "merge policy", "relay", "state", "seed provider", "transport");

        void AddCallbacks(IServiceCollection services) => services.Configure<GossipOptions>(options =>
        {
            options.MemberFilter = new Filter(_ => _witness.Note("filter", true));
            options.MergePolicy = new MergePolicy(_ => _witness.Note<string?>("merge policy", null));
            options.MessageRelay = new Relay(_ => _witness.Note("relay", RelayDecision.Deliver));
            options.StateExchange = new StateExchange(_ => Task.FromResult(_witness.Note("state", ReadOnlyMemory<byte>.Empty)));
            options.SeedProvider = new WitnessedSeeds(_witness);
            options.Transport = new WitnessedTransport(_witness);
        });
    }

    [Test]
    public async Task A_messenger_without_a_host_gets_no_context()
    {
        await using Messenger messenger = await _witness.AsMainAsync(async () =>
        {
            Messenger started = await Messenger.StartAloneAsync();
            started.LoadBeforeReady("rates", _ => _witness.NoteAsync("load"));
            Request<string, bool> request = started.Request<string, bool>("note");
            request.Answer((who, _, _) => new(_witness.Note(who, true)));
            await request.AskAsync(started.Cluster.LocalMember, "own request");
            return started;
        });

        await _witness.AssertAsync(Ambient.None, "load", "own request");
    }

    [Test]
    public async Task Another_host_in_the_process_gets_none_of_the_context()
    {
        WebApplication first = await StartAsync(_ => { });
        WebApplication second = Build(AddHandlers, SeedSetting(first));

        await second.StartAsync();

        await _witness.AssertAsync(Ambient.None, "event handler");
    }

    private static Request<string, bool> RequestOf(WebApplication app) => app.Get<Messenger>().Request<string, bool>("note");

    private static string SeedSetting(WebApplication seed) => $"Gossip:Seeds={seed.Cluster().LocalMember.EndPoint}";

    private static void AddHandlers(IServiceCollection services) =>
        services.AddGossip().AddEventHandler<WitnessedHandler>().AddMessageHandler<WitnessedHandler>();

    private async Task<WebApplication> StartAsync(Action<IServiceCollection> add, params string[] settings)
    {
        WebApplication app = Build(add, settings);
        await _witness.AsMainAsync(() => app.StartAsync().WaitAsync(Patience.Limit));
        return app;
    }

    private WebApplication Build(Action<IServiceCollection> add, params string[] settings) => Apps.Build(
        builder => add(builder.AddGossip().Services.AddSingleton(_witness)), [.. Apps.Production(), "Gossip:DrainTime=0s", .. settings]);
}
