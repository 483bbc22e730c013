using System.Reflection;
using Gossip.Messaging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.Settings;

/// <summary>The options of the messenger in the configuration.</summary>
public sealed class MessagingSettingsTests
{
    private static IEnumerable<string> Settings =>
        typeof(MessengerOptions).GetProperties().Select(option => option.Name).Where(name => name != nameof(MessengerOptions.Serializer));

    [TestCaseSource(nameof(Settings))]
    public void Every_option_can_be_set_in_the_configuration(string name)
    {
        PropertyInfo option = typeof(MessengerOptions).GetProperty(name)!;
        (string text, object expected) = option.GetValue(new MessengerOptions()) switch
        {
            long => ("3MiB", 3L << 20),
            int => ("7", 7),
            TimeSpan => ("90s", TimeSpan.FromSeconds(90)),
            bool isOn => ($"{!isOn}", !isOn),
            _ => ("orders", (object)"orders"),
        };

        MessengerOptions options = Read((services, settings) => services.AddGossip(settings.GetSection("Gossip")).AddMessaging(), "", $"Gossip:Messaging:{name}={text}");

        Assert.That(option.GetValue(options), Is.EqualTo(expected));
    }

    [Test]
    public async Task The_one_line_reads_the_section()
    {
        await using var apps = new Applications();

        var app = await apps.StartAsync("Gossip:Alone=true", "Gossip:Messaging:FlushTimeout=7s", "Gossip:Messaging:StartTimeout=1ms");

        MessengerOptions options = app.Get<IOptions<MessengerOptions>>().Value;
        Assert.That(options.FlushTimeout, Is.EqualTo(TimeSpan.FromSeconds(7)));
        Assert.That(options.StartTimeout, Is.EqualTo(Patience.Limit), "code replaces the configuration");
    }

    [TestCase("Gossip:Messaging:StartTimeout=5", "Gossip:Messaging:StartTimeout is '5', allowed is a time such as 30s")]
    [TestCase("Gossip:Messaging:StartTimeOuts=5s", "Gossip:Messaging:StartTimeOuts is not a setting of the messenger, allowed are MaximumQueuedBytes")]
    [TestCase("Gossip:Messaging:FlushTimeout=0s", "FlushTimeout is 00:00:00; allowed is above zero")]
    [TestCase("Gossip:Messaging=on", "Gossip:Messaging is 'on', allowed is a section")]
    public async Task A_bad_setting_stops_the_start_and_is_named_with_its_cure(string setting, string message)
    {
        await using var apps = new Applications();

        await Assert.ThatAsync(() => apps.StartAsync("Gossip:Alone=true", setting), Throws.Exception.With.Message.Contains(message));
    }

    [TestCase("", 5)]
    [TestCase("second", 9)]
    public void Each_cluster_reads_its_own_section_even_one_called_Messaging(string cluster, int seconds)
    {
        static void Add(IServiceCollection services, IConfiguration settings)
        {
            services.AddGossip(settings.GetSection("Gossip")).AddMessaging();
            services.AddGossip("second", settings.GetSection("Gossip:Messaging")).AddMessaging();
        }

        MessengerOptions options = Read(Add, cluster, "Gossip:Messaging:NodeName=second", "Gossip:Messaging:Messaging:FlushTimeout=9s");

        Assert.That(options.FlushTimeout, Is.EqualTo(TimeSpan.FromSeconds(seconds)));
    }

    private static MessengerOptions Read(Action<IServiceCollection, IConfiguration> add, string cluster, params string[] settings)
    {
        var services = new ServiceCollection();
        add(services, new ConfigurationBuilder().AddCommandLine(settings).Build());
        using ServiceProvider provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptionsMonitor<MessengerOptions>>().Get(cluster);
    }
}
