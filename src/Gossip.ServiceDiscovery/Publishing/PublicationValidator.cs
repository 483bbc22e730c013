using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.ServiceDiscovery.Publishing;

/// <summary>
/// Checks before the host starts that the published services fit into the node's metadata, together with its tags and the application's part.
/// </summary>
internal sealed class PublicationValidator(IServiceProvider services) : IValidateOptions<GossipOptions>
{
    /// <inheritdoc />
    public ValidateOptionsResult Validate(string? name, GossipOptions options)
    {
        try
        {
            PublishedEndpoint[] endpoints =
                [.. services.GetClusterServices<IPublicationSource>(name ?? "").SelectMany(source => source.Longest)];
            if (endpoints.Length > 0)
            {
                new GossipOptions { Tags = options.Tags, Metadata = ServiceRecord.Write(options.Metadata.Span, endpoints) }.Validate();
            }

            return ValidateOptionsResult.Success;
        }
        catch (ArgumentException exception)
        {
            return ValidateOptionsResult.Fail($"The services cannot be published. {exception.Message}");
        }
    }
}
