using Gossip.AspNetCore.Services;
using Gossip.Hosting.Order;
using Gossip.Transports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Checks;

/// <summary>Warns of options that are configured in the services, although they are needed before there is a container.</summary>
internal static partial class WebOptionsCheck
{
    public static void Add(IServiceCollection services)
    {
        Watch<GossipWebOptions>(services);
        Watch<GossipSharingOptions>(services);
    }

    private static void Watch<TOptions>(IServiceCollection services)
        where TOptions : class
    {
        if (services.Find(typeof(IConfigureOptions<TOptions>)) is null && services.Find(typeof(IPostConfigureOptions<TOptions>)) is null)
        {
            return;
        }

        HostedPart.Add(services, Options.DefaultName, (provider, part) =>
        {
            ILogger logger = provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore");
            part.On(HostStep.StartNode, () => OptionsAreIgnored(logger, typeof(TOptions).Name));
        });
    }

    [LoggerMessage(
        9, LogLevel.Warning,
        "Configuring {Type} in the services has no effect on Gossip, which needs these options while the application is built. "
        + "Set them in builder.AddGossip(options => ...), or in the section 'Gossip' of the configuration")]
    private static partial void OptionsAreIgnored(ILogger logger, string type);
}
