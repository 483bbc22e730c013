using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.ServiceDiscovery.Tests.Samples;

/// <summary>How a service with a cluster is tested: the code of docs/cluster/hosting.md, with docs/samples/WebService as the service.</summary>
public sealed class WebApplicationFactorySamples
{
    [Test]
    public async Task Two_instances_under_test_are_one_cluster()
    {
        #region hosting: a test of two instances
        await using var first = new Instance("first");
        string seed = $"{first.Services.GetRequiredService<Cluster>().LocalMember.EndPoint}";
        await using var second = new Instance("second", seed);
        await second.Services.GetRequiredService<Cluster>().WaitForJoinAsync();

        string members = await second.CreateClient().GetStringAsync("/");
        #endregion

        Assert.That(members, Does.Contain("\"first\"").And.Contain("\"second\""));
    }

    [Test]
    public async Task Instances_under_test_that_listen_call_each_other_by_name()
    {
        await using var first = new Instance("first");
        #region hosting: a test with a port
        first.UseKestrel(0);
        first.StartServer();
        #endregion
        await using var second = new Instance("second", $"{first.Services.GetRequiredService<Cluster>().LocalMember.EndPoint}");
        await HostFixture.WaitForAsync(
            second.Services.GetRequiredService<Cluster>(),
            change => change.Member.Name == "first" && ServiceRecord.Read(change.Member.Metadata.Span).Count > 0);

        string answer = await second.CreateClient().GetStringAsync("/ask");

        Assert.That(answer, Is.EqualTo("first answered"));
    }

    #region hosting: an instance under test
    internal sealed class Instance(string name, string seed = "") : WebApplicationFactory<Program>
    {
        protected override void ConfigureWebHost(IWebHostBuilder builder) => builder
            .UseSetting("Gossip:NodeName", name)
            .UseSetting("Gossip:BindEndPoints", "127.0.0.1:0")
            .UseSetting("Gossip:Keys", "none")
            .UseSetting("Gossip:Seeds", seed);
    }
    #endregion
}
