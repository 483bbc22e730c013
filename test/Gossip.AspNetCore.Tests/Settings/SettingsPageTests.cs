using System.Collections;
using System.Globalization;
using System.Reflection;
using Gossip.AspNetCore.Settings;
using Gossip.Caching.Distributed;
using Gossip.Hosting;
using Gossip.Messaging;
using Gossip.RateLimiting;
using Microsoft.Extensions.Configuration;

namespace Gossip.AspNetCore.Tests.Settings;

/// <summary>
/// docs/reference/options.md lists exactly the settings that the section "Gossip" accepts, with their defaults. OptionsPageTests checks the defaults
/// of the node's options, which are in the tables with the head "option".
/// </summary>
public sealed class SettingsPageTests
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly DocumentationPage Page = new("docs/reference/options.md");

    private static readonly IConfigurationSection NoSettings = new ConfigurationBuilder().Build().GetSection("Gossip");

    /// <summary>The default options of each subsection.</summary>
    private static readonly Dictionary<string, object> Subsections = new()
    {
        ["Share"] = WebConfiguration.Read(NoSettings, faults: []).Share,
        ["DistributedCache"] = new GossipDistributedCacheOptions(),
        ["Messaging"] = new MessengerOptions(),
        ["RateLimiting"] = new SharedRateLimitOptions(),
    };

    /// <summary>The defaults that are decided at the start, because their option is empty.</summary>
    private static readonly Dictionary<string, string> InWords = new()
    {
        ["KeyFolder"] = "see below",
        ["DistributedCache:Folder"] = "the registry's",
        ["Messaging:Application"] = "that of the host",
    };

    [Test]
    public void Every_setting_is_listed_once_and_nothing_else()
    {
        IEnumerable<string> listed =
            from row in Page.RowsOf("setting").Concat(Page.RowsOf("option"))
            where !row[2].StartsWith("*In code.*", StringComparison.Ordinal)
            select row[0].Trim('`');

        Assert.That(listed, Is.EquivalentTo(AcceptedSettings()));
    }

    [Test]
    public void Every_listed_default_is_that_of_the_code()
    {
        (string Name, string Default)[] listed = [.. Page.RowsOf("setting").Select(row => (row[0].Trim('`'), row[1]))];

        Assert.That(listed, Is.Not.Empty.And.EqualTo(listed.Select(setting => (setting.Name, DefaultOf(setting.Name)))));
    }

    /// <summary>The names in the tables from which the packages read their settings.</summary>
    private static IEnumerable<string> AcceptedSettings()
    {
        string[] nested =
        [
            .. TableOf("LimitsConfiguration", "Options").Select(name => $"Limits:{name}"),
            .. Subsections.SelectMany(section => NamesInReaderOf(section.Value.GetType()).Select(name => $"{section.Key}:{name}")),
        ];
        string[] top =
        [
            .. TableOf("GossipConfiguration", "Options"),
            .. TableOf("HostingConfiguration", "Options"),
            .. TableOf("HostingConfiguration", "Foreign"),
        ];
        return top.Except(nested.Select(name => name.Split(':')[0])).Concat(nested);
    }

    private static IEnumerable<string> TableOf(string type, string field)
    {
        Type owner = typeof(GossipHostingOptions).Assembly.GetType($"Gossip.Hosting.Configuration.{type}", throwOnError: true)!;
        return NamesIn(owner.GetField(field, Any)!.GetValue(null));
    }

    private static IEnumerable<string> NamesInReaderOf(Type options)
    {
        Type reader = typeof(SettingsReader<>).MakeGenericType(options);
        FieldInfo field = options.Assembly.GetTypes().SelectMany(type => type.GetFields(Any)).Single(field => field.FieldType == reader);
        return NamesIn(reader.GetField("_known", Any)!.GetValue(field.GetValue(null)));
    }

    private static IEnumerable<string> NamesIn(object? table) => table is IDictionary known ? known.Keys.Cast<string>() : (string[])table!;

    private static string DefaultOf(string setting) => setting switch
    {
        "WarmUp" => Text(WebConfiguration.WarmsUp(NoSettings, faults: [])),
        "Services" => Text(null), // a list without an option
        "DistributedCache:MaximumMemory" => DescribeMemory((long)ValueOf(setting)!),
        _ when ValueOf(setting) is null or "" => InWords.GetValueOrDefault(setting, Text(null)),
        _ => Text(ValueOf(setting)),
    };

    private static string DescribeMemory(long bytes) => bytes == Math.Min(256 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4)
        ? "256 MiB, at most a quarter of the process's limit"
        : Text(bytes);

    private static object? ValueOf(string setting)
    {
        string[] path = setting.Split(':');
        object[] owners = path is [string section, _]
            ? [Subsections[section]]
            : [new GossipHostingOptions(), WebConfiguration.Read(NoSettings, faults: [])];
        object owner = owners.Single(options => options.GetType().GetProperty(path[^1]) is not null);
        return owner.GetType().GetProperty(path[^1])!.GetValue(owner);
    }

    /// <summary>A value as the page writes it.</summary>
    private static string Text(object? value) => value switch
    {
        null or ICollection { Count: 0 } => "none",
        bool on => on ? "on" : "off",
        TimeSpan { Ticks: 0 } => "0",
        TimeSpan { TotalSeconds: >= 1 } time => $"{time.TotalSeconds} s",
        TimeSpan time => $"{time.TotalMilliseconds} ms",
        int number => number.ToString("N0", CultureInfo.InvariantCulture),
        long bytes when bytes % (1 << 30) == 0 => $"{bytes >> 30} GiB",
        long bytes when bytes % (1 << 20) == 0 => $"{bytes >> 20} MiB",
        _ => $"`{value}`",
    };
}
