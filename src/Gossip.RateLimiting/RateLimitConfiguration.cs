using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Gossip.RateLimiting;

/// <summary>Reads <see cref="SharedRateLimitOptions"/> from the configuration without reflection.</summary>
internal sealed class RateLimitConfiguration(IConfiguration? configuration = null) : IConfigureOptions<SharedRateLimitOptions>
{
    private const string Section = "Gossip:RateLimiting";

    /// <exception cref="OptionsValidationException">A setting is unknown or cannot be read. The message names each.</exception>
    public void Configure(SharedRateLimitOptions options)
    {
        List<string> faults = [];
        IConfigurationSection? section = configuration?.GetSection(Section);
        if (!string.IsNullOrEmpty(section?.Value))
        {
            faults.Add($"{Section} is '{section.Value}', allowed is a section with options such as {nameof(options.Timeout)}");
        }

        foreach (IConfigurationSection setting in section?.GetChildren() ?? [])
        {
            string text = SettingText.Clean(setting.Value ?? "");
            if (setting.Key.Equals(nameof(options.Timeout), StringComparison.OrdinalIgnoreCase))
            {
                options.Timeout = SettingText.TryParseTime(text, out TimeSpan time) ? time : Refuse("a time such as 75ms or 00:00:01", options.Timeout);
            }
            else if (setting.Key.Equals(nameof(options.MaximumKeys), StringComparison.OrdinalIgnoreCase))
            {
                options.MaximumKeys = int.TryParse(text, CultureInfo.InvariantCulture, out int keys) ? keys : Refuse("a whole number", options.MaximumKeys);
            }
            else
            {
                faults.Add($"{setting.Path} is not an option of the rate limits, allowed are {nameof(options.Timeout)} and {nameof(options.MaximumKeys)}");
            }

            T Refuse<T>(string allowed, T unchanged)
            {
                faults.Add($"{setting.Path} is '{text}', allowed is {allowed}");
                return unchanged;
            }
        }

        if (faults.Count > 0)
        {
            throw new OptionsValidationException(Options.DefaultName, typeof(SharedRateLimitOptions), faults);
        }
    }
}
