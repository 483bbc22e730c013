using System.ComponentModel;
using System.Net;
using System.Reflection;
using Gossip.Simulation.Network;
using Gossip.Transports;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.CompatibilityTests.FirstRelease;

/// <summary>How the names of commit 1f37465 get along with the present ones.</summary>
internal sealed class ForwardingTests
{
    private static IEnumerable<string> MovedToLimits =>
        typeof(GossipLimits).GetProperties().Select(limit => limit.Name).Where(name => typeof(GossipOptions).GetProperty(name) is not null);

    [TestCaseSource(nameof(MovedToLimits))]
    public void A_moved_option_is_hidden_and_sets_only_its_limit(string name)
    {
        (PropertyInfo former, PropertyInfo present) = (typeof(GossipOptions).GetProperty(name)!, typeof(GossipLimits).GetProperty(name)!);
        object value = present.PropertyType == typeof(TimeSpan) ? TimeSpan.FromSeconds(77) : 77;
        (GossipOptions options, GossipOptions expected) = (GossipOptions.Wan(), GossipOptions.Wan());

        former.SetValue(options, value);
        present.SetValue(expected.Limits, value);

        Assert.That(options.Limits, Is.EqualTo(expected.Limits));
        Assert.That(former.GetValue(expected), Is.EqualTo(value));
        Assert.That(former.GetCustomAttribute<EditorBrowsableAttribute>()?.State, Is.EqualTo(EditorBrowsableState.Never));
    }

    [Test]
    public void AdvertiseHost_is_the_host_name_in_AdvertiseEndPoint()
    {
        var address = IPEndPoint.Parse("192.0.2.1:7003");

        Assert.That(new GossipOptions { AdvertiseHost = "web-1:7003" }.AdvertiseEndPoint, Is.EqualTo(new DnsEndPoint("web-1", 7003)));
        Assert.That(new GossipOptions { AdvertiseEndPoint = new DnsEndPoint("web-1", 0), AdvertiseHost = null }.AdvertiseEndPoint, Is.Null);
        Assert.That(new GossipOptions { AdvertiseEndPoint = address, AdvertiseHost = null }.AdvertiseEndPoint, Is.SameAs(address));
        Assert.That(() => new GossipOptions { AdvertiseHost = "" }, Throws.ArgumentException.With.Message.StartsWith("AdvertiseHost is empty"));
    }

    [Test]
    public void An_outcome_prints_its_present_name_and_is_parsed_from_both()
    {
        Assert.That($"{BroadcastOutcome.NoMembers} {BroadcastOutcome.NobodyThere.ToString()}", Is.EqualTo("NoMembers NoMembers"));
        Assert.That(Enum.Parse<BroadcastOutcome>("NobodyThere"), Is.EqualTo(BroadcastOutcome.NoMembers));
    }

    [Test]
    public async Task Calls_written_against_5f4fbe9_are_not_ambiguous()
    {
        // This file imports both namespaces that have had an InMemoryNetwork.
        var network = new InMemoryNetwork(seed: 1);
        await using InMemoryTransport transport = network.CreateTransport();
        using Partition divided = network.Divide([transport]);
        using Partition muted = network.Mute([transport], []);

        Assert.That(transport.Statistics, Is.EqualTo(new TransportStatistics()));
    }

    [TestCase("MaximumMembers", "10", "Limits:MaximumMembers", "20")]
    [TestCase("AdvertiseHost", "web-1", "AdvertiseEndPoint", "192.0.2.1")]
    [TestCase("EnableStreamPings", "true", "AllowStreamPing", "false")]
    public void A_former_and_a_present_key_with_different_values_are_a_fault(string former, string formerValue, string present, string presentValue) =>
        Assert.That(() => Bind((former, formerValue), (present, presentValue)), Throws.TypeOf<OptionsValidationException>().With.Message.EqualTo(
            $"Gossip:{former} is '{formerValue}', but Gossip:{present}, which replaces it, is '{presentValue}'; remove one of them"));

    [Test]
    public void Former_and_present_keys_that_agree_are_merged() => Assert.That(
        Bind(("maximummembers", "10"), ("Limits:MaximumMembers", "10"), ("InboxDepth", "11"), ("Limits:MaximumStreams", "12")).Limits,
        Is.EqualTo(new GossipLimits { MaximumMembers = 10, InboxDepth = 11, MaximumStreams = 12 }));

    [TestCase("MaximumMembers", "many")]
    [TestCase("AdvertiseHost", "")]
    [TestCase("PeerSaveInterval", "10")]
    public void A_fault_names_the_former_key_and_its_value(string key, string value) =>
        Assert.That(() => Bind((key, value)), Throws.TypeOf<OptionsValidationException>().With.Message.StartsWith($"Gossip:{key} is '{value}', allowed is "));

    private static GossipOptions Bind(params (string Key, string? Value)[] settings)
    {
        var services = new ServiceCollection();
        services.AddGossip(new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create($"Gossip:{setting.Key}", setting.Value))).Build().GetSection("Gossip"));
        using ServiceProvider provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptions<GossipOptions>>().Value;
    }
}
