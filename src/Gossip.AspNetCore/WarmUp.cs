using System.Runtime.CompilerServices;
using Gossip.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore;

/// <summary>
/// Nearly all the time of a node's first start goes into compiling its code. So while the application is being built, a second processor uses
/// a messenger that has no network. The real one then finds much of its code compiled.
/// </summary>
internal sealed class WarmUp(Task run) : IHostedService
{
    private const string Name = "gossip: warm-up";

    /// <summary>One for the process, as is the compiled code.</summary>
    private static readonly Lazy<Task> OnlyRun = new(
        () => Environment.ProcessorCount > 1 && RuntimeFeature.IsDynamicCodeCompiled ? Task.Run(RunAsync) : Task.CompletedTask);

    public static void Begin(IServiceCollection services) => services.AddSingleton<IHostedService>(new WarmUp(OnlyRun.Value));

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => run;

    private static async Task RunAsync()
    {
        await using Messenger messenger = await Messenger.StartAloneAsync();
        await using Subscription<string> subscription = messenger.Subscribe<string>();
        await subscription.AddAsync(Name);
        await messenger.PublishAsync(Name, "");
        _ = await subscription.ReadAsync().FirstAsync();
        _ = messenger.Map<ReadOnlyMemory<byte>>(Name, new ReplicatedMapOptions { ConfirmWrites = true });
    }
}
