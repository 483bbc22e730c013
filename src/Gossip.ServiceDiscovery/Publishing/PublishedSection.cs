using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.ServiceDiscovery.Publishing;

/// <summary>
/// The services in a section of the configuration. The section is read when the host starts, so it includes settings added before that.
/// </summary>
internal sealed class PublishedSection(IConfiguration section) : IPublicationSource
{
    /// <inheritdoc />
    public IEnumerable<PublishedEndpoint> Longest => section.GetChildren().SelectMany(Read);

    /// <inheritdoc />
    public IEnumerable<PublishedEndpoint> Resolve(IServiceProvider services, Member member)
    {
        PublishedEndpoint[] endpoints = [.. Longest];
        if (endpoints.Length == 0)
        {
            new DiscoveryLog(services.GetRequiredService<ILoggerFactory>()).SectionIsEmpty((section as IConfigurationSection)?.Path ?? "");
        }

        return endpoints;
    }

    private static IReadOnlyList<PublishedEndpoint> Read(IConfigurationSection service)
    {
        string[] texts = SettingText.List(service.Value ?? "");
        IReadOnlyList<PublishedEndpoint> endpoints = ServiceRecord.Read(
            Encoding.UTF8.GetBytes($"svc1;{service.Key.ToLowerInvariant()}={string.Join(',', texts).ToLowerInvariant()}"));
        return endpoints.Count == texts.Length && texts.Length > 0
            ? endpoints
            : throw new ArgumentException(
                $"{service.Path} is '{service.Value}', allowed are endpoints such as http:8080 or admin/http:9000, separated by commas, "
                + $"of a service whose name has {ServiceRecord.AllowedName}.");
    }
}
