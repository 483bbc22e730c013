using Gossip.Hosting;
using Gossip.Hosting.Configuration;
using Microsoft.Extensions.Configuration;

namespace Gossip.AspNetCore.Settings;

/// <summary>Reads <see cref="GossipWebOptions"/> without reflection.</summary>
internal static class WebConfiguration
{
    private static readonly SettingsReader<GossipSharingOptions> Parts = new SettingsReader<GossipSharingOptions>(
            "a part that can be shared")
        .Flag(nameof(GossipSharingOptions.LoginKeys), (share, value) => share.LoginKeys = value)
        .Flag(nameof(GossipSharingOptions.Sessions), (share, value) => share.Sessions = value)
        .Flag(nameof(GossipSharingOptions.SignalR), (share, value) => share.SignalR = value)
        .Flag(nameof(GossipSharingOptions.HybridCache), (share, value) => share.HybridCache = value)
        .Flag(nameof(GossipSharingOptions.MemoryCache), (share, value) => share.MemoryCache = value)
        .Flag(nameof(GossipSharingOptions.OutputCache), (share, value) => share.OutputCache = value)
        .Flag(nameof(GossipSharingOptions.RateLimits), (share, value) => share.RateLimits = value)
        .Flag(nameof(GossipSharingOptions.Connections), (share, value) => share.Connections = value);

    /// <param name="section">The section of the cluster.</param>
    /// <param name="faults">The list to which a sentence is added for each setting that cannot be read.</param>
    public static GossipWebOptions Read(IConfigurationSection section, List<string> faults)
    {
        var options = new GossipWebOptions
        {
            KeyFolder = section[nameof(GossipWebOptions.KeyFolder)] is { } folder ? SettingText.Clean(folder) : null,
            DataProtectionName = section[nameof(GossipWebOptions.DataProtectionName)] is { } name ? SettingText.Clean(name) : null,
            FormerDataProtectionName =
                section[nameof(GossipWebOptions.FormerDataProtectionName)] is { } former ? SettingText.Clean(former) : null,
            CopyLoginKeys = Flag(section.GetSection(nameof(GossipWebOptions.CopyLoginKeys)), faults) ?? false,
            Alone = Flag(section.GetSection(nameof(GossipWebOptions.Alone)), faults) ?? false,
            Checked = Flag(section.GetSection(nameof(GossipWebOptions.Checked)), faults) ?? false,
            InstanceTags = Flag(section.GetSection(nameof(GossipWebOptions.InstanceTags)), faults) ?? true,
        };
        _ = WarmsUp(section, faults);
        faults.AddRange(Parts.Read(section.GetSection(nameof(options.Share)), options.Share));
        return options;
    }

    /// <summary>The warm-up begins before there are options, so only the configuration can switch it off.</summary>
    public static bool WarmsUp(IConfigurationSection section, List<string> faults) => Flag(section.GetSection(nameof(WarmUp)), faults) ?? true;

    private static bool? Flag(IConfigurationSection setting, List<string> faults)
    {
        bool? flag = null;
        new SectionReader(setting, sources: null, faults).Flag(value => flag = value);
        return flag;
    }
}
