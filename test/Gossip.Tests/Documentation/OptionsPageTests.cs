using System.Collections;
using System.Globalization;
using System.Reflection;

namespace Gossip.Tests.Documentation;

/// <summary>docs/reference/options.md lists every option, with the defaults that the presets really have.</summary>
public sealed class OptionsPageTests
{
    private static readonly PropertyInfo[] TopLevel =
        [.. typeof(GossipOptions).GetProperties().Where(option => !option.IsDefined(typeof(System.ComponentModel.EditorBrowsableAttribute)))];

    private static readonly Dictionary<string, Func<GossipOptions, object?>> Options = new(
    [
        .. TopLevel.Where(option => option.Name != nameof(GossipOptions.Limits))
            .Select(option => KeyValuePair.Create(option.Name, (Func<GossipOptions, object?>)option.GetValue)),
        .. typeof(GossipLimits).GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Select(limit => KeyValuePair.Create($"Limits:{limit.Name}", (Func<GossipOptions, object?>)(options => limit.GetValue(options.Limits)))),
    ]);

    private static readonly Dictionary<string, string> Listed =
        new DocumentationPage("docs/reference/options.md").RowsOf("option").ToDictionary(row => row[0].Trim('`'), row => row[1]);

    private static IEnumerable<string> Names => Options.Keys;

    [Test]
    public void Every_option_is_listed_once_and_nothing_else() =>
        Assert.That(Listed.Keys, Is.EquivalentTo(Names));

    [TestCaseSource(nameof(Names))]
    public void The_listed_default_of_each_preset_is_right(string name)
    {
        Func<GossipOptions, object?> option = Options[name];
        if (Text(option(GossipOptions.Lan())) is not { } lan)
        {
            Assert.That(Listed[name], Is.Not.Empty, "told in words");
            return;
        }

        string[] others =
        [
            .. from preset in new[] { ("WAN", GossipOptions.Wan()), ("local", GossipOptions.Local()) }
               let value = Text(option(preset.Item2))
               where value != lan
               select $"{preset.Item1} {value}",
        ];
        Assert.That(Listed[name], Is.EqualTo(others.Length == 0 ? lan : $"{lan} ({string.Join(", ", others)})"));
    }

    /// <summary>A value as the page writes it; nothing for what it tells in words.</summary>
    private static string? Text(object? value) => value switch
    {
        bool on => on ? "on" : "off",
        TimeSpan time when time == TimeSpan.Zero => "0",
        TimeSpan time when time == Timeout.InfiniteTimeSpan => "infinite",
        TimeSpan { TotalHours: >= 1 } time => $"{time.TotalHours} h",
        TimeSpan { TotalSeconds: >= 1 } time => $"{time.TotalSeconds} s",
        TimeSpan time => $"{time.TotalMilliseconds} ms",
        byte or int => string.Create(CultureInfo.InvariantCulture, $"{value:N0}"),
        long bytes => $"{bytes >> 20} MiB",
        ICollection { Count: 0 } and not null => "none",
        _ => null,
    };
}
