using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Gossip.RateLimiting;

/// <summary>Reads <see cref="SharedRateLimitOptions"/> from the configuration without reflection.</summary>
internal sealed class RateLimitConfiguration(IConfiguration? configuration = null) : IConfigureOptions<SharedRateLimitOptions>
{
    private const string Section = "Gossip:RateLimiting";

    private static readonly SettingsReader<SharedRateLimitOptions> Reader = new SettingsReader<SharedRateLimitOptions>(
            "an option of the rate limits")
        .Time(nameof(SharedRateLimitOptions.Timeout), (options, value) => options.Timeout = value)
        .Number(nameof(SharedRateLimitOptions.MaximumKeys), (options, value) => options.MaximumKeys = value);

    /// <exception cref="OptionsValidationException">A setting is unknown or cannot be read. The message names each.</exception>
    public void Configure(SharedRateLimitOptions options)
    {
        if (configuration is not null && Reader.Read(configuration.GetSection(Section), options) is [_, ..] faults)
        {
            throw new OptionsValidationException(Options.DefaultName, typeof(SharedRateLimitOptions), faults);
        }
    }
}
