using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Drawing;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.Serialization;
using Gossip.Messaging.Serialization;
using MessagePack;
using MessagePack.Formatters;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Tests.Serialization;

/// <summary>
/// The warnings about data that the default serializer loses. The process keeps the losses of each type of message, so a test that
/// expects none uses types of its own.
/// </summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
[SuppressMessage("Design", "CA1034", Justification = "The serializer needs public types.")]
[SuppressMessage("Performance", "CA1815", Justification = "The shapes under test.")]
public sealed class LossWarningTests : IDisposable
{
    private readonly RecordedLog _log = new();
    private readonly IMessageSerializer _serializer;

    public LossWarningTests() => _serializer = MessagePackMessages.WithWarnings(new MessengerOptions().Serializer, _log);

    private static IEnumerable<string> ValuesThatArrive => ValueTable.Equal.Select(row => row.Name);

    public void Dispose() => _log.Dispose();

    [Test]
    public void A_struct_that_cannot_be_set_is_sent_and_each_messenger_warns_once()
    {
        using var messengers = new MessengerFixture(2, configure: options => options with { LoggerFactory = _log });
        List<Received<Color>> received = messengers.Collect<Color>(1, "colors");

        messengers.Publish(0, "colors", Color.Teal, Color.Red);
        messengers.Advance(1);

        Assert.That(received.Select(message => message.Message), Is.EqualTo(new[] { Color.Empty, Color.Empty }));
        Assert.That(
            _log.Entries.Where(entry => entry.Level >= LogLevel.Warning).Select(entry => entry.Text).ToArray(),
            Has.Length.EqualTo(2).And.All.Contains("System.Drawing.Color arrives empty").And.All.Contains("MessengerOptions.Serializer"));
    }

    [Test]
    public void Such_a_struct_is_found_wherever_it_would_be_restored()
    {
        AssertWarns(new Envelope<Amount?>(Amount.Of(7), 1));
        AssertWarns(new[] { Amount.Of(7) });
        AssertWarns(new Amount[,] { { Amount.Of(7) } });
        AssertWarns(new Dictionary<string, List<Amount>> { ["tea"] = [Amount.Of(7)] });
        AssertWarns(new Amounts { Amount.Of(7) });
        AssertWarns((1, Amount.Of(7)));
        AssertWarns<IEnumerable<Amount>>([Amount.Of(7)]);
        AssertWarns<ReadOnlyMemory<Amount>>(new[] { Amount.Of(7) });

        static void AssertWarns<T>(T value)
        {
            using var log = new RecordedLog();
            MessagePackMessages.WithWarnings(new MessagePackMessages(), log).Serialize(new ArrayBufferWriter<byte>(), value);
            Assert.That(log.Lines, Has.Exactly(1).Items.And.All.Contains($"{typeof(Amount)} arrives empty"), $"{typeof(T)}");
        }
    }

    [Test]
    public void One_struct_in_two_types_of_messages_is_warned_of_once()
    {
        Copy(Amount.Of(7));
        Copy(new Envelope<Amount>(Amount.Of(7), 1));

        Assert.That(_log.Lines, Has.Count.EqualTo(1));
    }

    [Test]
    public void The_default_value_of_such_a_struct_arrives_without_a_warning()
    {
        Assert.That(Copy(new Label("tea", Color.Empty)), Is.EqualTo(new Label("tea", Color.Empty)));
        Assert.That(_log.Lines, Is.Empty);
    }

    [Test]
    public void Such_a_struct_in_a_computed_property_causes_no_warning()
    {
        Assert.That(Copy(new Paint(0x336699)).Color, Is.EqualTo(Color.FromArgb(0x336699)));
        Assert.That(_log.Lines, Is.Empty);
    }

    [Test]
    public void Structs_that_arrive_or_ask_to_be_left_out_cause_no_warning()
    {
        Assert.That(Copy(new Sku(7)).Number, Is.EqualTo(7));
        Assert.That(Copy(new Point(1, 2)), Is.EqualTo(new Point(1, 2)));
        Assert.That(Copy(new Weight(7)).Grams, Is.EqualTo(7));
        Copy(default(Signal));
        Copy(new Local { Handle = 7 });

        Assert.That(_log.Lines, Is.Empty);
    }

    [TestCaseSource(nameof(ValuesThatArrive))]
    public void A_value_that_arrives_equal_causes_no_warning(string name)
    {
        ValueTable.Equal.Single(row => row.Name == name).Copy(_serializer);

        Assert.That(_log.Lines, Is.Empty);
    }

    [Test]
    public void A_serializer_of_the_application_stays_as_it_is()
    {
        var own = new JsonMessageSerializer(Prices.Default);

        Assert.That(MessagePackMessages.WithWarnings(own, _log), Is.SameAs(own));
    }

    [Test]
    public void A_property_that_hot_reload_adds_is_warned_of_once([Values] bool isReceiver)
    {
        if (isReceiver)
        {
            UseAfterEdit(new Noted<int>(1, "fragile"), isReceiver);
        }
        else
        {
            UseAfterEdit(new Noted<long>(1, "fragile"), isReceiver);
        }

        Assert.That(_log.Lines.Single(), Does.Contain("Hot reload has changed").And.Contain("Noted").And.Contain("restart"));
    }

    [Test]
    public void An_edit_that_adds_a_computed_or_ignored_property_causes_no_warning()
    {
        UseAfterEdit(new Shown(1), isReceiver: false);

        Assert.That(_log.Lines, Is.Empty);
    }

    [Test]
    public void Hot_reload_finds_the_method_that_counts_its_edits()
    {
        Type handler = typeof(Messenger).Assembly.GetCustomAttribute<MetadataUpdateHandlerAttribute>()!.HandlerType;
        int before = HotReload.Edits;

        handler.GetMethod("UpdateApplication", [typeof(Type[])])!.Invoke(null, [null]);

        Assert.That(HotReload.Edits, Is.GreaterThan(before));
    }

    [Test]
    public void Only_a_process_that_allows_hot_reload_looks_for_edits()
    {
        IMessagePackFormatter<Order>? formatter = MessagePackMessages.OptionsFor<Order>().Resolver.GetFormatter<Order>();

        Assert.That(formatter is HotReloadFormatter<Order>, Is.EqualTo(MetadataUpdater.IsSupported));
    }

    [Test]
    public void Without_dynamic_code_the_error_names_the_property_to_change() => Assert.That(
        () => new NoSerializer().Serialize(new ArrayBufferWriter<byte>(), new Order(1)),
        Throws.InvalidOperationException.With.Message.Contains("PublishAot=false").And.Message.Contains(nameof(JsonMessageSerializer)));

    /// <summary>Uses a type twice with a formatter that was made while the type had the members of <see cref="Order"/>.</summary>
    private void UseAfterEdit<T>(T value, bool isReceiver)
    {
        MessagePackSerializerOptions options = MessagePackMessages.OptionsFor<T>();
        var formatter = new HotReloadFormatter<T>(options.Resolver.GetFormatterWithVerify<T>(), new ObjectShape(typeof(Order)));
        byte[] bytes = MessagePackSerializer.Serialize(value, options);
        for (int edit = 0; edit < 2; edit++)
        {
            HotReload.UpdateApplication(null);
            if (isReceiver)
            {
                var reader = new MessagePackReader(bytes);
                formatter.Deserialize(ref reader, options);
                _serializer.Deserialize<T>(bytes);
            }
            else
            {
                var writer = new MessagePackWriter(new ArrayBufferWriter<byte>());
                formatter.Serialize(ref writer, value, options);
                _serializer.Serialize(new ArrayBufferWriter<byte>(), value);
            }
        }
    }

    private T Copy<T>(T value)
    {
        var output = new ArrayBufferWriter<byte>();
        _serializer.Serialize(output, value);
        return _serializer.Deserialize<T>(output.WrittenMemory);
    }

    /// <summary>The shape of a struct union of F#: a getter, and a constructor that is not public.</summary>
    public readonly struct Amount
    {
        private Amount(int cents) => Cents = cents;

        public int Cents { get; }

        public static Amount Of(int cents) => new(cents);
    }

    public readonly struct Weight(int grams)
    {
        public int Grams => grams;
    }

    public struct Signal;

    public struct Local
    {
        [IgnoreDataMember]
        public int Handle { get; set; }
    }

    public sealed class Amounts : List<Amount>;

    public sealed record Label(string Text, Color Color);

    public sealed record Paint(int Argb)
    {
        public Color Color => Color.FromArgb(Argb);
    }

    public sealed record Order(int Number);

    /// <typeparam name="TTest">Gives each test a type of its own.</typeparam>
    public sealed record Noted<TTest>(int Number, string Note);

    public sealed record Shown(int Number)
    {
        public string Text => $"Order {Number}";

        [IgnoreDataMember]
        public bool IsSelected { get; set; }
    }
}
