using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting.Configuration;

/// <summary>A configuration section with the options of a cluster. Registered under the cluster's name.</summary>
internal sealed record ConfigurationSource(IConfiguration Section)
{
    /// <summary>Returns the paths of the sections of all clusters. One can be inside another.</summary>
    public static string[] PathsOfAll(IServiceProvider services) =>
    [
        .. services.GetClusterServices<ConfigurationSource>(KeyedService.AnyKey)
            .Select(source => source.Section).OfType<IConfigurationSection>().Select(section => section.Path),
    ];
}
