using System.Buffers;
using Gossip.Messaging.Serialization;

namespace Gossip.Messaging.Tests.Serialization;

/// <summary>What a trimmed application is told about the default serializer.</summary>
public sealed class TrimmingWarningTests
{
    [Test]
    public void An_application_that_is_not_trimmed_uses_the_default_serializer_as_it_is()
    {
        using var log = new RecordedLog();
        var serializer = new MessagePackMessages();

        Assert.That(TrimmingWarning.Around(serializer, log), Is.SameAs(serializer));
    }

    [Test]
    public void The_first_type_of_the_application_is_warned_of_and_none_is_refused()
    {
        using var log = new RecordedLog();
        var serializer = new TrimmingWarning(new MessagePackMessages(), log);

        Assert.That(Copy(serializer, new List<Order[]> { new[] { new Order("tea") } })[0][0].Product, Is.EqualTo("tea"));
        Assert.That(Copy(serializer, new Order("rice")).Product, Is.EqualTo("rice"));

        Assert.That(log.Lines.Single(), Does.Contain("is trimmed").And.Contain("Order[]").And.Contain(nameof(JsonMessageSerializer)));
    }

    [Test]
    public void Types_that_are_known_to_work_when_trimmed_cause_no_warning()
    {
        using var log = new RecordedLog();
        var serializer = new TrimmingWarning(new MessagePackMessages(), log);

        Copy(serializer, 1);
        Copy<Guid?>(serializer, Guid.Empty);
        Copy(serializer, new List<string> { "tea" });

        Assert.That(log.Lines, Is.Empty);
    }

    [Test]
    public void Enums_tuples_objects_and_other_collections_are_warned_of()
    {
        AssertWarns(DayOfWeek.Monday);
        AssertWarns((1, 2));
        AssertWarns(new List<Guid> { Guid.Empty });
        AssertWarns(new Dictionary<string, int> { ["tea"] = 1 });
        AssertWarns<object>(new Order("tea"));

        static void AssertWarns<T>(T value)
        {
            using var log = new RecordedLog();
            Copy(new TrimmingWarning(new MessagePackMessages(), log), value);
            Assert.That(log.Lines, Has.Exactly(1).Contains($"{typeof(T)}. Sending or reading it may fail"));
        }
    }

    private static T Copy<T>(TrimmingWarning serializer, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        serializer.Serialize(output, value);
        return serializer.Deserialize<T>(output.WrittenMemory);
    }

    public sealed record Order(string Product);
}
