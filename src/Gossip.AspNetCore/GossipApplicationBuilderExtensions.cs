using Gossip;
using Gossip.AspNetCore;
using Gossip.AspNetCore.Settings;
using Gossip.AspNetCore.Sharing;
using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Microsoft.Extensions.Hosting;

/// <summary>Lets an application run as several instances.</summary>
public static class GossipApplicationBuilderExtensions
{
    private const string HealthCheck = "gossip";

    /// <summary>
    /// Makes the instances of this application a cluster with the settings of the section "Gossip", and adds its health check. They share what the
    /// application has registered when it is built, before or after this call: login keys, sessions, SignalR, <c>HybridCache</c> and the output cache.
    /// A store or backplane that the application has chosen stays. Can be called several times.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="configure">Changes the options, after they were read from the configuration. Called when the application is built.</param>
    /// <returns>A builder to configure the cluster and add handlers.</returns>
    /// <remarks>
    /// In Development and in tests no settings are needed. Elsewhere the host does not start without a key (<c>GOSSIP_KEY</c> or <c>Gossip:Keys</c>) and
    /// a way to find the others (<c>Gossip:Seeds</c> or <c>Gossip:Registry</c>), unless <see cref="GossipWebOptions.Alone"/> is set.
    /// </remarks>
    public static GossipBuilder AddGossip(this IHostApplicationBuilder builder, Action<GossipWebOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        WarmUp.Begin(builder.Services);
        GossipBuilder gossip = builder.Services.AddGossip().AddMessaging();
        if (!builder.Properties.TryGetValue(typeof(GossipWebOptions), out object? changes))
        {
            List<Action<GossipWebOptions>> all = [];
            builder.Properties[typeof(GossipWebOptions)] = changes = all;
            var hook = new BuildHook(builder, wasExtended => Complete(builder, all, wasExtended));
            builder.Services.AddOptions<GossipOptions>().Validate(
                _ => hook.HasRun,
                $"builder.AddGossip() takes effect in Build() of a WebApplicationBuilder or HostApplicationBuilder, and that has not run for this {builder.GetType().Name}");
        }

        ((List<Action<GossipWebOptions>>)changes).AddRange(configure is null ? [] : [configure]);
        return gossip;
    }

    private static void Complete(IHostApplicationBuilder builder, List<Action<GossipWebOptions>> changes, bool wasExtended)
    {
        var application = Application.Read(builder, changes, wasExtended);
        NodeSettings.Add(builder.Services, application);
        SharedParts.Add(builder.Services, application);
        builder.Services.AddHealthChecks().AddGossip(name: HealthCheck, tags: ["ready"]);

        // If the application has added the check too, its own stays.
        builder.Services.PostConfigure<HealthCheckServiceOptions>(options =>
        {
            if (options.Registrations.Where(check => check.Name.Equals(HealthCheck, StringComparison.OrdinalIgnoreCase)).ToArray() is [_, .., var added])
            {
                options.Registrations.Remove(added);
            }
        });
    }
}
