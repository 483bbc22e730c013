namespace Gossip.Messaging.Tests.Serialization;

/// <summary>With the default serializer, a value arrives equal, is refused by its sender, or is named in the manual.</summary>
public sealed class ValueTableTests
{
    private static readonly Dictionary<string, ValueTable.Row> Equal = ValueTable.Equal.ToDictionary(row => row.Name);
    private static readonly Dictionary<string, ValueTable.Row> Refused = ValueTable.Refused.ToDictionary(row => row.Name);
    private static readonly Dictionary<string, (ValueTable.Row Row, string Words)> Changed =
        ValueTable.Changed.ToDictionary(entry => entry.Row.Name);

    private static IEnumerable<string> EqualNames => Equal.Keys;

    private static IEnumerable<string> RefusedNames => Refused.Keys;

    private static IEnumerable<string> ChangedNames => Changed.Keys;

    private static string Manual => Repository.Read("docs/cluster/messaging.md");

    [TestCaseSource(nameof(EqualNames))]
    public void A_value_arrives_equal(string name)
    {
        ValueTable.Row row = Equal[name];

        Assert.That(row.Read(row.Write()), Is.EqualTo(row.Sent()));
    }

    [TestCaseSource(nameof(RefusedNames))]
    public void A_value_that_cannot_arrive_is_refused_by_its_sender(string name) => Assert.That(Refused[name].Write, Throws.Exception);

    [TestCaseSource(nameof(RefusedNames))]
    public void A_refused_value_was_refused_by_earlier_releases_too(string name) =>
        Assert.That(Refused[name].WriteAsBefore, Throws.Exception);

    [TestCaseSource(nameof(ChangedNames))]
    public void A_value_that_arrives_changed_is_named_in_the_manual(string name)
    {
        (ValueTable.Row row, string words) = Changed[name];

        Assert.That(row.Read(row.Write()), Is.Not.EqualTo(row.Sent()));
        Assert.That(Manual.Contains(words, StringComparison.Ordinal), $"messaging.md lacks: {words}");
    }

    [Test]
    public void Nullable_bytes_are_sent_as_they_are_and_named_in_the_manual()
    {
        byte[] bytes = [1, 2];

        Assert.That(ValueTable.Write<ReadOnlyMemory<byte>?>(bytes), Is.EqualTo(bytes));
        Assert.That(() => ValueTable.Read<ReadOnlyMemory<byte>?>(bytes), Throws.Exception);
        Assert.That(Manual.Contains("`ReadOnlyMemory<byte>?`", StringComparison.Ordinal), "messaging.md lacks the type");
    }
}
