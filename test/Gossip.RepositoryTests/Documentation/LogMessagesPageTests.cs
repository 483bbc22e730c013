using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>docs/reference/log-messages.md has every warning and error of all packages, under its category, with a fix.</summary>
public sealed partial class LogMessagesPageTests
{
    private static readonly Lazy<DeclaredMessage[]> Declared = new(() => [.. DeclaredMessage.ReadAll()]);

    private static readonly Lazy<Row[]> Rows = new(() => [.. ReadRows()]);

    [Test]
    public void Every_message_that_can_be_a_warning_or_an_error_is_listed()
    {
        string[] required = [.. Declared.Value.Where(message => message.Level >= LogLevel.Warning).Select(message => message.Key)];

        Assert.That(required, Is.Not.Empty);
        Assert.That(required.Except(Rows.Value.Select(row => row.Key)), Is.Empty);
    }

    [Test]
    public void Every_row_has_the_category_id_and_name_of_one_message()
    {
        Assert.That(Rows.Value.Select(row => row.Key), Is.Unique);
        Assert.That(Rows.Value.Select(row => row.Key).Except(Declared.Value.Select(message => message.Key)), Is.Empty);
    }

    [Test]
    public void Every_row_has_the_level_of_its_message()
    {
        IEnumerable<string> wrong =
            from row in Rows.Value
            join message in Declared.Value on row.Key equals message.Key
            where message.Level != LogLevel.None
            where !row.Level.Equals($"{message.Level}", StringComparison.OrdinalIgnoreCase)
            select $"{row.Key} is {message.Level}";

        Assert.That(wrong, Is.Empty);
    }

    [Test]
    public void Every_row_quotes_its_message_to_the_letter()
    {
        IEnumerable<string> wrong =
            from row in Rows.Value
            join message in Declared.Value on row.Key equals message.Key
            where !Quotes(row, message)
            select $"{row.Key} says: {message.Text}";

        Assert.That(wrong, Is.Empty);
    }

    [Test]
    public void Every_row_says_what_to_do() => Assert.That(Rows.Value.Where(row => row.Fix.Length == 0), Is.Empty);

    /// <summary>Some messages get their text from a constant or an argument. The quote may then be anywhere in the source.</summary>
    private static bool Quotes(Row row, DeclaredMessage message)
    {
        bool hasOwnText = Word().Count(Placeholder().Replace(message.Text, "")) >= 2;
        if (!hasOwnText)
        {
            return SourceText.Has(row.Quote);
        }

        return row.Quote.Length > 0 && SourceText.PatternOf(row.Quote).IsMatch(message.Text);
    }

    private static IEnumerable<Row> ReadRows()
    {
        string category = "";
        foreach (string line in Repository.Read("docs/reference/log-messages.md").Split('\n'))
        {
            if (line.StartsWith("## ", StringComparison.Ordinal))
            {
                category = line[3..].Trim().Trim('`');
            }
            else if (Event().Match(line) is { Success: true } row)
            {
                string[] cells = line.Split('|', StringSplitOptions.TrimEntries);
                string key = $"{category} {row.Groups["id"]} {row.Groups["name"]}";
                yield return new Row(key, row.Groups["level"].Value, cells[2].Trim('"'), cells[3]);
            }
        }
    }

    [GeneratedRegex(@"^\| (?<level>[a-z]+) (?<id>\d+) `(?<name>\w+)` \|")]
    private static partial Regex Event();

    [GeneratedRegex("{[^}]+}")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    private sealed record Row(string Key, string Level, string Quote, string Fix);
}
