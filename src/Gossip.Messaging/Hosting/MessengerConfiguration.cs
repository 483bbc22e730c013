using Gossip.Hosting;
using Gossip.Hosting.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.Messaging.Hosting;

/// <summary>Reads <see cref="MessengerOptions"/> from "Messaging" in the section of a cluster, without reflection, and reports all faults together.</summary>
internal sealed class MessengerConfiguration(string cluster, IServiceProvider services) : IConfigureNamedOptions<MessengerOptions>, IValidateOptions<MessengerOptions>
{
    private const string Section = "Messaging";

    private static readonly SettingsReader<MessengerOptions> Reader = new SettingsReader<MessengerOptions>("a setting of the messenger")
        .Size(nameof(MessengerOptions.MaximumQueuedBytes), (options, value) => options.MaximumQueuedBytes = value)
        .Size(nameof(MessengerOptions.MaximumLogBytes), (options, value) => options.MaximumLogBytes = value)
        .Number(nameof(MessengerOptions.SubscriberDepth), (options, value) => options.SubscriberDepth = value)
        .Size(nameof(MessengerOptions.MaximumSubscriberBytes), (options, value) => options.MaximumSubscriberBytes = value)
        .Time(nameof(MessengerOptions.RequestTimeout), (options, value) => options.RequestTimeout = value)
        .Time(nameof(MessengerOptions.StartTimeout), (options, value) => options.StartTimeout = value)
        .Time(nameof(MessengerOptions.FlushTimeout), (options, value) => options.FlushTimeout = value)
        .Flag(nameof(MessengerOptions.ServeWhenCutOff), (options, value) => options.ServeWhenCutOff = value)
        .Flag(nameof(MessengerOptions.BehindProxy), (options, value) => options.BehindProxy = value)
        .Text(nameof(MessengerOptions.Application), (options, value) => options.Application = value);

    /// <summary>Reads the configuration first, so that options set in code replace it, in whatever order they were added.</summary>
    public static void Add(IServiceCollection services, string cluster)
    {
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<MessengerOptions>>(provider => new MessengerConfiguration(cluster, provider)));
        services.AddSingleton<IValidateOptions<MessengerOptions>>(provider => new MessengerConfiguration(cluster, provider));
    }

    /// <inheritdoc />
    public void Configure(MessengerOptions options) => Configure(Options.DefaultName, options);

    /// <inheritdoc />
    public void Configure(string? name, MessengerOptions options) => Read(name, options);

    /// <inheritdoc />
    public ValidateOptionsResult Validate(string? name, MessengerOptions options) =>
        Read(name, options with { }) is [_, ..] faults ? ValidateOptionsResult.Fail(faults) : ValidateOptionsResult.Success;

    /// <returns>A sentence for each setting that cannot be read. Its option does not change.</returns>
    private List<string> Read(string? name, MessengerOptions options) =>
        name == cluster ? [.. Sections().SelectMany(section => Reader.Read(section, options))] : [];

    /// <summary>A section with that name can also be that of another cluster.</summary>
    private IEnumerable<IConfigurationSection> Sections() =>
        services.GetClusterServices<ConfigurationSource>(cluster).Select(source => source.Section.GetSection(Section))
            .Where(section => !ConfigurationSource.PathsOfAll(services).Contains(section.Path, StringComparer.OrdinalIgnoreCase));
}
