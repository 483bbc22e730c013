using Gossip;
using Gossip.AspNetCore.Forwarding;
using Gossip.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Passes a request on to the instance that has its session, as <c>builder.AddGossip()</c> does for SignalR.</summary>
public static class GossipForwardingExtensions
{
    /// <summary>
    /// Says that a header carries the id of something that lives in one instance, such as <c>Mcp-Session-Id</c>. In responses, the header gets a mark
    /// of the instance. A request that returns it is served by that instance, and the application sees the id without the mark.
    /// Once that instance has ended, one successor serves the id, so ids must be unique among all instances.
    /// </summary>
    /// <param name="builder">The result of <c>builder.AddGossip()</c>.</param>
    /// <param name="name">The name of the header.</param>
    /// <returns>The same builder.</returns>
    /// <exception cref="ArgumentException">The name is empty, or has a character that a name cannot have.</exception>
    public static GossipBuilder ForwardByHeader(this GossipBuilder builder, string name) => Add(builder, name, isHeader: true);

    /// <summary>
    /// Says that a parameter of the query carries the id of something that lives in one instance. Give clients the id with
    /// <see cref="AspNetCore.Http.GossipHttpContextExtensions.MarkWithInstance"/>. A request that returns it is served by that instance, and the
    /// application sees the id without the mark.
    /// Once that instance has ended, one successor serves the id, so ids must be unique among all instances.
    /// </summary>
    /// <param name="builder">The result of <c>builder.AddGossip()</c>.</param>
    /// <param name="name">The name of the parameter.</param>
    /// <returns>The same builder.</returns>
    /// <exception cref="ArgumentException">The name is empty, or has a character that a name cannot have.</exception>
    public static GossipBuilder ForwardByQuery(this GossipBuilder builder, string name) => Add(builder, name, isHeader: false);

    private static GossipBuilder Add(GossipBuilder builder, string name, bool isHeader)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(name);
        name = name.Trim();
        if (name.Length == 0 || !name.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.'))
        {
            throw new ArgumentException($"The name is '{name}'. Give the name alone, in letters, digits, '-', '_' and '.', such as Mcp-Session-Id.", nameof(name));
        }

        builder.Services.AddSingleton(new IdCarrier(name, isHeader));
        builder.Services.AddOptions<GossipOptions>(builder.Name).Validate<IServiceProvider>(
            (_, services) => services.GetService<ForwardingSetup>() is not null,
            $"Forwarding by '{name}' needs builder.AddGossip(): call it on the application's builder, not only on its services");
        return builder;
    }
}
