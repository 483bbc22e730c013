using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Gossip.Caching.Distributed;

/// <summary>Reads the options from the configuration without reflection, and reports all faults together.</summary>
internal sealed class CacheOptionsSetup(IConfiguration? configuration = null)
    : IConfigureOptions<GossipDistributedCacheOptions>, IValidateOptions<GossipDistributedCacheOptions>
{
    public const string Section = "Gossip:DistributedCache";

    private const string Size = "a size such as 500000, 64KiB, 100MB or 1GiB";
    private const string Time = "a time such as 00:00:02, 2s or 500ms";
    private const string Roles = "Behind, Shared or None";
    private const long LeastMemory = 1 << 20;

    private static readonly TimeSpan ShortestTimeout = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromMinutes(1);

    public void Configure(GossipDistributedCacheOptions options) => Read(options);

    public ValidateOptionsResult Validate(string? name, GossipDistributedCacheOptions options)
    {
        List<string> faults = Read(new GossipDistributedCacheOptions());
        if (options.MaximumMemory < LeastMemory)
        {
            faults.Add($"{Section}:{nameof(options.MaximumMemory)} is {options.MaximumMemory} bytes, allowed is at least 1 MiB");
        }

        if (options.MaximumValueLength is < 1 or > LargeValue.MaximumLength)
        {
            faults.Add($"{Section}:{nameof(options.MaximumValueLength)} is {options.MaximumValueLength} bytes, allowed is 1 byte to 1 GiB");
        }

        if (options.CatchUpTimeout < ShortestTimeout || options.CatchUpTimeout > LongestTimeout)
        {
            faults.Add($"{Section}:{nameof(options.CatchUpTimeout)} is {options.CatchUpTimeout}, allowed is {ShortestTimeout} to {LongestTimeout}");
        }

        if (options.SaveTime <= TimeSpan.Zero)
        {
            faults.Add($"{Section}:{nameof(options.SaveTime)} is {options.SaveTime}, allowed is a time above zero");
        }

        if (!Enum.IsDefined(options.Store))
        {
            faults.Add($"{Section}:{nameof(options.Store)} is {options.Store}, allowed is {Roles}");
        }

        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);
    }

    /// <returns>A sentence for each setting that cannot be read. Its option does not change.</returns>
    private List<string> Read(GossipDistributedCacheOptions options)
    {
        List<string> faults = [];
        IConfigurationSection? section = configuration?.GetSection(Section);
        if (!string.IsNullOrEmpty(section?.Value))
        {
            faults.Add($"{Section} is '{section.Value}', allowed is a section with options such as {nameof(options.MaximumMemory)}");
        }

        foreach (IConfigurationSection setting in section?.GetChildren() ?? [])
        {
            string text = SettingText.Clean(setting.Value ?? "");
            if (Is(nameof(options.MaximumMemory)))
            {
                options.MaximumMemory = SettingText.TryParseSize(text, out long size) ? size : Refuse(Size, options.MaximumMemory);
            }
            else if (Is(nameof(options.MaximumValueLength)))
            {
                options.MaximumValueLength = SettingText.TryParseSize(text, out long size) ? size : Refuse(Size, options.MaximumValueLength);
            }
            else if (Is(nameof(options.CatchUpTimeout)))
            {
                options.CatchUpTimeout = SettingText.TryParseTime(text, out TimeSpan time) ? time : Refuse(Time, options.CatchUpTimeout);
            }
            else if (Is(nameof(options.SaveTime)))
            {
                options.SaveTime = SettingText.TryParseTime(text, out TimeSpan time) ? time : Refuse(Time, options.SaveTime);
            }
            else if (Is(nameof(options.OwnsStore)))
            {
                options.OwnsStore = bool.TryParse(text, out bool owns) ? owns : Refuse("true or false", options.OwnsStore);
            }
            else if (Is(nameof(options.Folder)))
            {
                options.Folder = setting.GetChildren().Any() ? Refuse("a path", options.Folder) : text;
            }
            else if (Is(nameof(options.Store)))
            {
                options.Store = setting.Value is "" ? CacheStoreRole.None
                    : text.All(char.IsAsciiLetter) && Enum.TryParse(text, ignoreCase: true, out CacheStoreRole role) ? role
                    : Refuse(Roles, options.Store);
            }
            else
            {
                faults.Add(
                    $"{setting.Path} is not an option of the distributed cache, allowed are {nameof(options.MaximumMemory)}, "
                    + $"{nameof(options.MaximumValueLength)}, {nameof(options.Folder)}, {nameof(options.SaveTime)}, {nameof(options.Store)}, "
                    + $"{nameof(options.OwnsStore)} and {nameof(options.CatchUpTimeout)}");
            }

            bool Is(string option) => setting.Key.Equals(option, StringComparison.OrdinalIgnoreCase);

            T Refuse<T>(string allowed, T unchanged)
            {
                faults.Add($"{setting.Path} is {(setting.Value is null ? "null or a section" : $"'{text}'")}, allowed is {allowed}");
                return unchanged;
            }
        }

        return faults;
    }
}
