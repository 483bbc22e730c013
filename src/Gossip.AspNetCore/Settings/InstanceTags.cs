using System.Globalization;
using System.Reflection;
using Gossip.Hosting;
using Gossip.Transports;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Settings;

/// <summary>
/// Tags the node with what an operator knows it by: application, versions, process and ports. Other members keep the tags of one that has failed,
/// so they can still show which service it was.
/// </summary>
internal sealed partial class InstanceTags(IServiceProvider services, string assemblyName, ILogger logger) : BackgroundService
{
    /// <summary>The length to which the commit in a version is cut, as Git shows it.</summary>
    private const int CommitLength = 7;

    public static void Add(IServiceCollection services, Application application)
    {
        if (application.Options.InstanceTags)
        {
            services.AddHostedService(provider => new InstanceTags(
                provider, application.Environment.ApplicationName,
                provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore")));
        }
    }

    /// <inheritdoc />
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Tags stand before the metadata, and a program that reads the application's own bytes would not expect them.
        if (!services.GetRequiredService<IOptionsMonitor<GossipOptions>>().CurrentValue.Metadata.IsEmpty)
        {
            return;
        }

        try
        {
            await WaitForServerAsync(stoppingToken);
            (string Name, string? Value)[] own = [.. Describe().Where(tag => !string.IsNullOrEmpty(tag.Value))];
            await services.GetRequiredService<Cluster>().ChangeTagsAsync(tags => Array.ForEach(own, tag => tags.TryAdd(tag.Name, tag.Value!)), stoppingToken);
        }
        catch (Exception exception) when (exception is OperationCanceledException or InvalidOperationException)
        {
            // The host stops, or the node has left or shut down.
        }
        catch (ArgumentOutOfRangeException)
        {
            NoRoom();
        }
    }

    /// <summary>The server knows its ports only when it has started.</summary>
    private async Task WaitForServerAsync(CancellationToken stoppingToken)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(started.SetResult))
        {
            await started.Task.WaitAsync(stoppingToken);
        }
    }

    private IEnumerable<(string Name, string? Value)> Describe() =>
    [
        ("app", services.GetRequiredService<IOptionsMonitor<GossipHostingOptions>>().CurrentValue.Application is [_, ..] name ? name : assemblyName),
        ("version", VersionOf(AppDomain.CurrentDomain.GetAssemblies().FirstOrDefault(assembly => assembly.GetName().Name == assemblyName))),
        ("gossip", VersionOf(typeof(Cluster).Assembly)),
        ("pid", Environment.ProcessId.ToString(CultureInfo.InvariantCulture)),
        .. from address in services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? []
           let binding = BindingAddress.Parse(address)
           where binding.Port > 0
           group binding.Port by binding.Scheme into ports
           select (ports.Key, string.Join(',', ports.Distinct())),
    ];

    private static string? VersionOf(Assembly? assembly) =>
        assembly?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion is not { } version ? null
        : version.Split('+') is [var number, { Length: 40 } commit] ? $"{number}+{commit[..CommitLength]}"
        : version;

    [LoggerMessage(3, LogLevel.Information, "The node's tags and metadata leave no room for its application, version, process and ports. To leave these out, set Gossip:InstanceTags to false")]
    private partial void NoRoom();
}
