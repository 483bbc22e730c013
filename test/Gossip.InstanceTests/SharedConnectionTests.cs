using static Gossip.InstanceTests.ExplorerProcess;

namespace Gossip.InstanceTests;

/// <summary>The rules hold on a transport whose streams share one connection, and so open and end without the other machine.</summary>
[Category("Medium")]
internal sealed class SharedConnectionTests
{
    private const string Two = "start:a ready start:b ready wait:6", Three = "start:a ready start:b ready start:c ready wait:6";

    [Test]
    public Task A_stream_that_opens_in_a_partition_is_no_sign_of_a_pause([Values("registry", "seeds")] string layout) =>
        PassesAsync($"{layout} 1 multiplex:abc {Three} cut:c wait:10 works:ab");

    [Test]
    public Task A_failed_keep_alive_is_no_sign_of_a_crash([Values("registry", "seeds")] string layout) =>
        PassesAsync($"{layout} 1 impatient:ab {Two} cut:b wait:10 works:a");

    [Test]
    public Task A_refused_connection_fails_over_without_an_error([Values("multiplex", "impatient")] string transport) =>
        PassesAsync($"registry 1 {transport}:ab {Two} kill:a wait:1 works:b");

    [Test]
    public Task A_rolling_deployment_keeps_serving() =>
        PassesAsync($"registry 1 multiplex:abcd {Two} start:c ready term:a:2 gone works:bc start:d ready term:b gone works:cd");

    private static async Task PassesAsync(string script) => Assert.That(await ResultAsync(script), Is.EqualTo("passed"));
}
