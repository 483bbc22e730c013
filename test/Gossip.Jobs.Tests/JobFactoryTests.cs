using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Jobs.Tests;

/// <summary>Jobs that the application registers itself, in a container that validates as in Development.</summary>
public sealed class JobFactoryTests : IAsyncDisposable
{
    private readonly HostFixture _hosts = new();
    private readonly TaskCompletionSource _hasRun = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [Test]
    [Category("Medium")]
    public async Task A_service_runs_whose_factory_is_registered_before_or_after([Values] bool isFactoryFirst)
    {
        using IHost host = Build(services =>
        {
            if (isFactoryFirst)
            {
                services.AddSingleton(_ => new Work(_hasRun)).AddHostedServiceOnOneInstance<Work>();
            }
            else
            {
                services.AddHostedServiceOnOneInstance<Work>().AddSingleton(_ => new Work(_hasRun));
            }
        });

        await host.StartAsync().WaitAsync(HostFixture.Enough);

        await Eventually.Async(() => _hasRun.Task.IsCompleted);
        await host.StopAsync().WaitAsync(HostFixture.Enough);
    }

    [Test]
    [Category("Medium")]
    public async Task A_service_is_constructed_as_the_container_does_it([Values] bool asksForKey)
    {
        using IHost host = Build(services => _ = asksForKey
            ? services.AddSingleton(_hasRun).AddHostedServiceOnOneInstance<KeyedWork>()
            : services.AddSingleton(_hasRun).AddHostedServiceOnOneInstance<MarkedWork>());

        await host.StartAsync().WaitAsync(HostFixture.Enough);

        await Eventually.Async(() => _hasRun.Task.IsCompleted);
        await host.StopAsync().WaitAsync(HostFixture.Enough);
    }

    [Test]
    public void A_scheduled_job_passes_the_validation_after_its_factory() => Assert.That(
        () => Build(services => services.AddSingleton(_ => new Work(_hasRun)).AddScheduledJob<Work>("@daily")).Dispose(), Throws.Nothing);

    [Test]
    public void A_scheduled_job_that_nothing_can_create_fails_the_build() => Assert.That(
        () => Build(services => services.AddScheduledJob<Work>("@daily")),
        Throws.TypeOf<AggregateException>().With.Message.Contains(nameof(Work)));

    private IHost Build(Action<IServiceCollection> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
        configure(builder.Services.AddGossip(_hosts.Quick("a")).Services);
        return builder.Build();
    }

    private sealed class KeyedWork([ServiceKey] string key, TaskCompletionSource hasRun) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.FromResult(key.Length > 0 && hasRun.TrySetResult());
    }

    /// <summary>A container takes the longest constructor, whatever the attribute says.</summary>
    private sealed class MarkedWork(TaskCompletionSource hasRun) : BackgroundService
    {
        [ActivatorUtilitiesConstructor]
        public MarkedWork()
            : this(new TaskCompletionSource())
        {
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.FromResult(hasRun.TrySetResult());
    }

    private sealed class Work(TaskCompletionSource hasRun) : BackgroundService, IScheduledJob
    {
        public Task RunAsync(DateTimeOffset dueTime, CancellationToken cancellationToken) => ExecuteAsync(cancellationToken);

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.FromResult(hasRun.TrySetResult());
    }
}
