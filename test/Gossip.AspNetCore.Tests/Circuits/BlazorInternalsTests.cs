using Gossip.AspNetCore.Circuits;
using Gossip.AspNetCore.Tests.Forwarding;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.Circuits;

/// <summary>What happens on a version of ASP.NET Core that has changed the internals of Blazor.</summary>
public sealed class BlazorInternalsTests
{
    [Test]
    public void This_runtime_has_all_internals() => Assert.That(OfThisRuntime().FindMissing(), Is.Empty);

    [Test]
    public void Static_pages_and_a_hub_are_not_taken_for_Blazor_Server()
    {
        var services = new ServiceCollection();
        services.AddRazorComponents();
        services.AddSignalR();

        Assert.That(BlazorInternals.Find(services), Is.Null);
    }

    [TestCase(typeof(object), "CircuitRegistry.DisconnectedCircuits")]
    [TestCase(typeof(RegistryWithoutEntries), "the TokenSource of a disconnected circuit")]
    public void A_missing_property_is_named(Type registry, string name) =>
        Assert.That((OfThisRuntime() with { Registry = registry }).FindMissing(), Is.EqualTo(new[] { name }));

    [Test]
    public void A_missing_method_of_the_hub_is_named()
    {
        BlazorInternals changed = OfThisRuntime() with { HubSetup = typeof(IConfigureOptions<HubOptions<Hub>>) };

        Assert.That(changed.FindMissing(), Has.Member("ComponentHub.ResumeCircuit"));
    }

    [Test]
    public async Task The_start_warns_of_a_missing_type([Values("CircuitRegistry", "ComponentHub")] string name)
    {
        await using var farm = new Farm
        {
            Configure = builder =>
            {
                builder.Services.AddServerSideBlazor();
                builder.Host.UseDefaultServiceProvider(options => options.ValidateOnBuild = false);
                BlazorInternals internals = BlazorInternals.Find(builder.Services)!;
                builder.Services.RemoveAll(name == "ComponentHub" ? internals.HubSetup! : internals.Registry!);
            },
        };

        WebApplication app = await farm.StartAsync("one");

        IEnumerable<string> warnings = farm.Apps.Log.Entries.Where(line => line.Level == LogLevel.Warning).Select(line => line.Text);
        Assert.That(warnings, Has.One.Contains("Blazor pages will reload").And.One.Contains(name));
        Assert.That(app.Services.GetService<CircuitMover>(), Is.Null, "a stop would wait for circuits that cannot be saved");
    }

    private static BlazorInternals OfThisRuntime() => BlazorInternals.Find(new ServiceCollection().AddServerSideBlazor().Services)!;

    private sealed record RegistryWithoutEntries(MemoryCache DisconnectedCircuits);
}
