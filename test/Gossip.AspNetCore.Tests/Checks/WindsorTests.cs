using Castle.Windsor.MsDependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Checks;

/// <summary>The adapter for Castle Windsor has no keyed services.</summary>
public sealed class WindsorTests
{
    [Test]
    public async Task Only_a_builder_with_that_container_fails_and_says_why()
    {
        await using var apps = new Applications();
        var windsor = new WindsorServiceProviderFactory();
        HostApplicationBuilder worker = Host.CreateEmptyApplicationBuilder(settings: null);
        worker.AddGossip();
        worker.ConfigureContainer(windsor);
        Func<IHost>[] builds =
        [
            worker.Build,
            new HostBuilder().AddGossip().UseServiceProviderFactory(windsor).Build,
            () => apps.Build(builder => builder.Host.AddGossip().UseServiceProviderFactory(windsor)),
        ];

        foreach (Func<IHost> build in builds)
        {
            Assert.That(() => build(), Throws.InvalidOperationException.With.Message.Match("^Gossip needs keyed services.*Windsor"));
        }

        await Assert.ThatAsync(() => apps.StartAsync("Gossip:Alone=true"), Throws.Nothing);
    }
}
