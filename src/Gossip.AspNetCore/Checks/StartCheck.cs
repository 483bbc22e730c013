using Gossip.AspNetCore.Settings;
using Gossip.Hosting;
using Gossip.Hosting.Order;
using Gossip.Messaging;
using Gossip.Transports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Checks;

/// <summary>
/// Deals with a host whose hosted services were removed. A test means the application's, so it gets Gossip's back. Elsewhere, the
/// removal may be meant to keep the process out of the cluster, so Gossip stays off and says so.
/// </summary>
internal sealed partial class StartCheck
{
    private const string NotStartedText =
        "The application has started without Gossip, because Gossip's hosted services were removed, as by RemoveAll<IHostedService>(). "
        + "This instance shares nothing, and its sessions fail. Remove only your own hosted services, or do it before AddGossip()";

    private volatile bool _hasFailed;

    public static void Add(IServiceCollection services, Application application)
    {
        if (application.Place == Place.Test)
        {
            PartRegistration.RestoreAll(services);
        }

        // The validation of options is the one step of a start that needs no hosted service.
        services.AddSingleton(_ => new StartCheck());
        services.AddOptions<Trigger>()
            .Configure<StartCheck, IServiceProvider>((_, check, provider) =>
                provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => check.Run(provider)))
            .ValidateOnStart();
    }

    /// <exception cref="MapBehindException">The application has started without Gossip.</exception>
    public void ThrowIfFailed()
    {
        if (_hasFailed)
        {
            throw new MapBehindException($"{NotStartedText}.");
        }
    }

    [LoggerMessage(161, LogLevel.Error, NotStartedText)]
    private static partial void NotStarted(ILogger logger);

    private void Run(IServiceProvider provider)
    {
        bool startsOnDemand = provider.GetRequiredService<IOptionsMonitor<GossipHostingOptions>>().CurrentValue.DesignTime;
        if (!startsOnDemand && provider.GetRequiredService<IMessengerAccessor>().Current is null)
        {
            _hasFailed = true;
            NotStarted(provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore"));
        }
    }

    private sealed class Trigger;
}
