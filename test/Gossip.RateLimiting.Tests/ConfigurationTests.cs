using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.RateLimiting.Tests;

public sealed class ConfigurationTests
{
    [Test]
    public void The_options_come_from_the_configuration_and_then_from_code()
    {
        SharedRateLimitOptions options = Read(code => code.MaximumKeys++, ("timeout", "200ms"), ("MaximumKeys", " 5000 "));

        Assert.That((options.Timeout, options.MaximumKeys), Is.EqualTo((TimeSpan.FromMilliseconds(200), 5001)));
    }

    [TestCase("Timeout", "soon", "Gossip:RateLimiting:Timeout is 'soon', allowed is a time")]
    [TestCase("MaximumKeys", "many", "Gossip:RateLimiting:MaximumKeys is 'many', allowed is a whole number")]
    [TestCase("Limit", "5", "Gossip:RateLimiting:Limit is not an option")]
    public void A_bad_setting_is_refused_with_its_name_and_the_cure(string name, string value, string message) =>
        Assert.That(() => Read(null, (name, value)), Throws.TypeOf<OptionsValidationException>().With.Message.Contains(message));

    private static SharedRateLimitOptions Read(Action<SharedRateLimitOptions>? configure, params (string Name, string Value)[] settings)
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create($"Gossip:RateLimiting:{setting.Name}", (string?)setting.Value))).Build());
        services.AddGossip().AddRateLimiting(configure);
        using ServiceProvider provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptions<SharedRateLimitOptions>>().Value;
    }
}
