using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting.Configuration;

/// <summary>
/// Finds settings in places that nothing reads. They must stay without effect, because a running cluster may rest on that: a node that
/// began to use a key could not talk to the others.
/// </summary>
internal static class UnreadSettings
{
    private const string MainSection = "Gossip";

    /// <summary>Whether the section "Gossip" names a key, and was passed to no cluster.</summary>
    public static bool HasKeys(IServiceProvider services)
    {
        bool isRead = ConfigurationSource.PathsOfAll(services).Contains(MainSection, StringComparer.OrdinalIgnoreCase);
        if (isRead || services.GetService<IConfiguration>() is not { } configuration)
        {
            return false;
        }

        IConfigurationSection setting = configuration.GetSection($"{MainSection}:{nameof(GossipHostingOptions.Keys)}");
        IReadOnlyList<string> references = [];
        new SectionReader(setting, configuration as IConfigurationRoot, faults: []).Secrets(found => references = found);
        return !references.All(KeyReference.IsNone);
    }

    /// <summary>Returns the settings of the whole host that a cluster has in another section than "Gossip".</summary>
    public static IEnumerable<IConfigurationSection> FindMisplaced(IServiceProvider services, string cluster)
    {
        string[] clusters = ConfigurationSource.PathsOfAll(services);
        IEnumerable<IConfigurationSection> misplaced =
            from source in services.GetClusterServices<ConfigurationSource>(cluster)
            from name in HostingConfiguration.OfWholeHost
            let setting = source.Section.GetSection(name)
            where setting.Exists()
            where !setting.Path.Equals($"{MainSection}:{name}", StringComparison.OrdinalIgnoreCase)
            where !clusters.Contains(setting.Path, StringComparer.OrdinalIgnoreCase)
            select setting;
        return misplaced.DistinctBy(setting => setting.Path, StringComparer.OrdinalIgnoreCase);
    }
}
