using System.Runtime.CompilerServices;
using Gossip.Messaging;
using Gossip.Transports;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Settings;

/// <summary>
/// Nearly all the time of a node's first start goes into compiling its code. So while the application is being built, a second processor uses
/// a messenger that has no network. The real one then finds much of its code compiled.
/// </summary>
internal sealed partial class WarmUp(Task run, ILogger logger) : IHostedService
{
    private const string Name = "gossip: warm-up";

    /// <summary>One for the process, as is the compiled code.</summary>
    private static readonly Lazy<Task> OnlyRun = new(
        () => Environment.ProcessorCount > 1 && RuntimeFeature.IsDynamicCodeCompiled ? Task.Run(RunAsync) : Task.CompletedTask);

    public static void Begin(IServiceCollection services, IConfiguration configuration)
    {
        if (WebConfiguration.WarmsUp(configuration.GetSection(Application.SectionName), faults: []))
        {
            Task run = OnlyRun.Value;
            services.AddHostedService(provider =>
                new WarmUp(run, provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore")));
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The application does not depend on the warm-up, so its failure is not one of the host.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        try
        {
            await run.WaitAsync(cancellationToken);
        }
        catch (Exception exception)
        {
            if (!cancellationToken.IsCancellationRequested)
            {
                Failed(exception);
            }
        }
    }

    private static async Task RunAsync()
    {
        await using Messenger messenger = await Messenger.StartAloneAsync();
        await using Subscription<string> subscription = messenger.Subscribe<string>();
        await subscription.AddAsync(Name);
        await messenger.PublishAsync(Name, "");
        _ = await subscription.ReadAsync().FirstAsync();
        _ = messenger.Map<ReadOnlyMemory<byte>>(Name, new ReplicatedMapOptions { ConfirmWrites = true });
    }

    [LoggerMessage(2, LogLevel.Warning, "The warm-up failed, which only made the start slower. To leave it out, set Gossip:WarmUp to false")]
    private partial void Failed(Exception exception);
}
