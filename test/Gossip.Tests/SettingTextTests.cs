namespace Gossip.Tests;

/// <summary>Settings as people type them.</summary>
public sealed class SettingTextTests
{
    [TestCase(" shop\r", "shop")]
    [TestCase("\uFEFFshop\u200B\u00A0", "shop")]
    [TestCase("\"shop\"\r\n", "shop")]
    [TestCase("' shop '", "shop")]
    [TestCase("\u201Cshop\u201D", "shop")]
    [TestCase("my shop", "my shop")]
    [TestCase("\"a\",\"b\"", "\"a\",\"b\"")]
    [TestCase("\"", "\"")]
    public void What_stands_around_a_value_is_removed(string text, string value) => Assert.That(SettingText.Clean(text), Is.EqualTo(value));

    [Test]
    public void Invisible_characters_are_shown() => Assert.That(SettingText.Show("\uFEFFmy shop\r"), Is.EqualTo(@"\uFEFFmy shop\r"));

    [TestCase("a,b", "a|b")]
    [TestCase("a; b;", "a|b")]
    [TestCase("a b\tc\r\nd", "a|b|c|d")]
    [TestCase("\"a, b\"", "a|b")]
    [TestCase("[\"a\", \"b\"]", "a|b")]
    [TestCase("[]", "")]
    [TestCase("[::1]", "[::1]")]
    [TestCase("[::1] [::2]", "[::1]|[::2]")]
    [TestCase("my node/a:1, b", "my node/a:1|b")]
    [TestCase("10.0.0.0/8 fd00::/8", "10.0.0.0/8|fd00::/8")]
    public void A_list_has_any_separator(string text, string elements) => Assert.That(string.Join('|', SettingText.List(text)), Is.EqualTo(elements));

    [TestCase("5s", 5000)]
    [TestCase("500ms", 500)]
    [TestCase("2m", 120_000)]
    [TestCase("1m30s", 90_000)]
    [TestCase("0.5 S\r", 500)]
    [TestCase("1 hour 2 min", 3_720_000)]
    [TestCase("1d", 86_400_000)]
    [TestCase("0", 0)]
    [TestCase("00:00:01.5", 1500)]
    [TestCase("1.00:00:00", 86_400_000)]
    [TestCase("-00:00:00.001", -1)]
    public void A_time_has_units_or_two_colons(string text, int milliseconds) =>
        Assert.That((SettingText.TryParseTime(text, out TimeSpan time), time.TotalMilliseconds), Is.EqualTo((true, (double)milliseconds)));

    [Test]
    public void A_time_that_is_ambiguous_or_too_long_is_refused([Values("", "5", "00:05", "24:00:00", "0,5s", "5 moons", "1m30", "s", "999999999999d")] string text) =>
        Assert.That(SettingText.TryParseTime(text, out _), Is.False);

    [TestCase("True\r", true)]
    [TestCase("1", true)]
    [TestCase("'yes'", true)]
    [TestCase("OFF", false)]
    [TestCase("perhaps", null)]
    public void A_flag_is_one_of_the_usual_words(string text, bool? flag) =>
        Assert.That(SettingText.TryParseFlag(text, out bool value) ? value : (bool?)null, Is.EqualTo(flag));

    [TestCase("a\nb\n")]
    [TestCase("\uFEFF# seeds\r\n\"a\"\u00A0 # first\r\n\r\nb")]
    [TestCase("a, b")]
    [TestCase("a;\nb;")]
    [TestCase("[\"a\", \"b\"]")]
    public async Task A_seed_file_takes_the_forms_of_a_list(string text)
    {
        string file = Path.Combine(TemporaryFolder.Create("seeds"), "seeds.txt");
        await File.WriteAllTextAsync(file, text, System.Text.Encoding.Unicode);

        Assert.That(await new FileSeedProvider(file).GetSeedsAsync(default), Is.EqualTo(["a", "b"]));
    }
}
