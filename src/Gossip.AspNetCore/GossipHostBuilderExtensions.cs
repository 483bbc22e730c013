using Gossip.AspNetCore;
using Gossip.AspNetCore.Wiring;

namespace Microsoft.Extensions.Hosting;

/// <summary>Lets an application with an <see cref="IHostBuilder"/>, such as one with a <c>Startup</c> class, run as several instances.</summary>
public static class GossipHostBuilderExtensions
{
    /// <inheritdoc cref="GossipApplicationBuilderExtensions.AddGossip" path="/summary|/remarks"/>
    /// <param name="builder">The application.</param>
    /// <param name="configure">Changes the options, after they were read from the configuration. Called when the application is built.</param>
    /// <returns>The builder. To configure the cluster and add handlers, call <c>services.AddGossip()</c>.</returns>
    public static IHostBuilder AddGossip(this IHostBuilder builder, Action<GossipWebOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var line = OneLine.Of(builder.Properties, configure);
        return builder.ConfigureServices((context, services) => line.Begin(services, context.Configuration, builder.GetType()));
    }
}
