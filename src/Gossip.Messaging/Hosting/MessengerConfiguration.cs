using Gossip.Hosting.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.Messaging.Hosting;

/// <summary>Reads <see cref="MessengerOptions"/> from "Messaging" in the section of a cluster, without reflection, and reports all faults together.</summary>
internal sealed class MessengerConfiguration(string cluster, IServiceProvider services) : IConfigureNamedOptions<MessengerOptions>, IValidateOptions<MessengerOptions>
{
    private const string Section = "Messaging";
    private const string Size = "a size such as 500000, 64KiB, 100MB or 1GiB";
    private const string Time = "a time such as 30s, 500ms, 2m or 00:00:30";

    private static readonly Dictionary<string, Action<MessengerOptions, SectionReader>> Known = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(MessengerOptions.MaximumQueuedBytes)] = Option<long>(SettingText.TryParseSize, Size, (options, value) => options.MaximumQueuedBytes = value),
        [nameof(MessengerOptions.MaximumLogBytes)] = Option<long>(SettingText.TryParseSize, Size, (options, value) => options.MaximumLogBytes = value),
        [nameof(MessengerOptions.SubscriberDepth)] = Option<int>(Parsers.Number, "a whole number", (options, value) => options.SubscriberDepth = value),
        [nameof(MessengerOptions.MaximumSubscriberBytes)] = Option<long>(SettingText.TryParseSize, Size, (options, value) => options.MaximumSubscriberBytes = value),
        [nameof(MessengerOptions.RequestTimeout)] = Option<TimeSpan>(SettingText.TryParseTime, Time, (options, value) => options.RequestTimeout = value),
        [nameof(MessengerOptions.StartTimeout)] = Option<TimeSpan>(SettingText.TryParseTime, Time, (options, value) => options.StartTimeout = value),
        [nameof(MessengerOptions.FlushTimeout)] = Option<TimeSpan>(SettingText.TryParseTime, Time, (options, value) => options.FlushTimeout = value),
        [nameof(MessengerOptions.ServeWhenCutOff)] = Option<bool>(SettingText.TryParseFlag, "true or false", (options, value) => options.ServeWhenCutOff = value),
        [nameof(MessengerOptions.Application)] = Option<string>(Parsers.Text, "a text", (options, value) => options.Application = value),
    };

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

    private static Action<MessengerOptions, SectionReader> Option<T>(Parse<T> parse, string allowed, Action<MessengerOptions, T> assign) =>
        (options, reader) => reader.Value(parse, allowed, value => assign(options, value));

    /// <returns>A sentence for each setting that cannot be read. Its option does not change.</returns>
    private List<string> Read(string? name, MessengerOptions options)
    {
        List<string> faults = [];
        foreach (IConfigurationSection section in name == cluster ? Sections() : [])
        {
            if (!string.IsNullOrEmpty(section.Value))
            {
                faults.Add($"{section.Path} is '{SettingText.Show(section.Value)}', allowed is a section with options such as {nameof(options.StartTimeout)}");
            }

            foreach (IConfigurationSection setting in section.GetChildren())
            {
                if (Known.TryGetValue(setting.Key, out Action<MessengerOptions, SectionReader>? read))
                {
                    read(options, new SectionReader(setting, sources: null, faults));
                }
                else
                {
                    faults.Add($"{setting.Path} is not a setting of the messenger, allowed are {string.Join(", ", Known.Keys)}");
                }
            }
        }

        return faults;
    }

    /// <summary>A section with that name can also be that of another cluster.</summary>
    private IEnumerable<IConfigurationSection> Sections() =>
        services.GetKeyedServices<ConfigurationSource>(cluster).Select(source => source.Section.GetSection(Section))
            .Where(section => !ConfigurationSource.PathsOfAll(services).Contains(section.Path, StringComparer.OrdinalIgnoreCase));
}
