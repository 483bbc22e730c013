using System.Diagnostics;
using System.Security.Cryptography;

namespace Gossip.PackagingTests.Blazor;

/// <summary>Blazor's counter and a chat in real browsers, behind an nginx without sticky sessions. docs/web/signalr.md has what their users see.</summary>
[Category("Long"), FixtureLifeCycle(LifeCycle.InstancePerTestCase), RequiresPeer("/usr/sbin/nginx", Package = "nginx")]
[Category("Release")]
public sealed class TakingTurnsTests
{
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly string _registry = TemporaryFolder.Create("registry");
    private readonly List<WebInstance> _started = [];
    private readonly List<WebInstance> _running = [];

    [TearDown]
    public Task EndInstancesAsync() => Task.WhenAll(_started.Select(instance => instance.DisposeAsync().AsTask()));

    [Test]
    public async Task A_counter_and_a_chat_go_on_after_a_cut_a_kill_and_a_rolling_deployment()
    {
        await using Chromium counter = await Chromium.StartAsync(), chat = await Chromium.StartAsync();
        await using var nginx = new Nginx();
        var pages = new OpenPages(counter, chat);
        await DeployAsync(nginx, count: 3);
        await pages.OpenAsync(nginx.Address);
        Assert.That(await pages.ClickAsync(), Is.EqualTo(1));
        string connection = await pages.ChatAsync();
        int circuit = await pages.FindCircuitAsync();
        WebInstance owner = _running.Single(instance => instance.Process.Id == circuit), entry = _running.First(instance => instance != owner);

        // Without the owner in its list, nginx cannot lead back to the circuit by chance.
        await nginx.BalanceAsync([entry]);
        await SeeAsync("a cut connection", nginx.CutAsync, pages.WaitForSameCircuitAsync, count: 2);
        Assert.That(await pages.ChatAsync(), Is.EqualTo(connection), "the stateful reconnect has kept the chat's connection");

        await DeployAsync(nginx, count: 1);
        await SeeAsync("kill -9 of the instance that passes on", () => KillAsync(entry), pages.WaitForSameCircuitAsync, count: 3);
        await DeployAsync(nginx, count: 1);
        await SeeAsync("kill -9 of the circuit's instance", () => KillAsync(owner), () => pages.WaitForCircuitAsync(otherThan: circuit), count: 1);

        // The steps of docs/operations/platforms.md. A reload would count from 0 again.
        int clicks = 1;
        foreach (WebInstance old in _running.ToArray())
        {
            circuit = await pages.FindCircuitAsync();
            _running.Remove(old);
            await DeployAsync(nginx, count: 1);
            await (old.Process.Id == circuit
                ? SeeAsync("the stop of the circuit's instance", () => old.StopAsync(), () => pages.WaitForCircuitAsync(otherThan: circuit), ++clicks)
                : old.StopAsync());
            await pages.ChatAsync();
        }

        async Task SeeAsync(string what, Func<Task> cause, Func<Task> waitForCounter, int count)
        {
            long start = Stopwatch.GetTimestamp();
            await cause();
            await waitForCounter();
            Assert.That(await pages.ClickAsync(), Is.EqualTo(count), what);
            TimeSpan counted = Stopwatch.GetElapsedTime(start);
            await pages.ChatAsync();
            await TestContext.Out.WriteLineAsync($"After {what}: the counter works in {counted.TotalSeconds:0.0} s, both in {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s");
        }
    }

    [Test]
    public async Task A_counter_moves_without_its_cookie_and_while_its_browser_is_offline()
    {
        await using Chromium counter = await Chromium.StartAsync(), chat = await Chromium.StartAsync();
        await using var nginx = new Nginx();
        var pages = new OpenPages(counter, chat);
        await DeployAsync(nginx, count: 1);
        await pages.OpenAsync(nginx.Address);
        await pages.ClickAsync();
        await DeployAsync(nginx, count: 1);
        (WebInstance first, WebInstance second) = (_running[0], _running[1]);

        await pages.LoseCookieAsync();
        await nginx.BalanceAsync([second]);
        await nginx.CutAsync();
        await pages.WaitForCircuitAsync(otherThan: first.Process.Id);
        Assert.That(await pages.ClickAsync(), Is.EqualTo(2), "a running instance has given the circuit up");

        await pages.GoOfflineAsync();
        await nginx.BalanceAsync([first]);
        await nginx.CutAsync();
        await pages.WaitUntilOfflineAsync();
        await second.StopAsync();
        await pages.GoOnlineAsync();
        await pages.WaitForCircuitAsync(otherThan: second.Process.Id);
        Assert.That(await pages.ClickAsync(), Is.EqualTo(3), "a circuit that was disconnected before the stop was saved");
    }

    /// <summary>The instance stays in the list of nginx for now.</summary>
    private Task KillAsync(WebInstance instance)
    {
        _running.Remove(instance);
        return instance.Process.KillAsync();
    }

    private async Task DeployAsync(Nginx nginx, int count)
    {
        string folder = await StoreApplication.Published;
        for (int i = 0; i < count; i++)
        {
            _started.Add(new WebInstance(
                Path.Combine(folder, "Store.dll"),
                folder,
                TemporaryFolder.Create("home"),
                ("ASPNETCORE_ENVIRONMENT", "Production"),
                ("GOSSIP_KEY", _key),
                ("Gossip__DrainTime", "2s"),
                ("Gossip__Registry", _registry),
                ("Gossip__BindEndPoints", $"{FreePort.Next()}")));
            _running.Add(_started[^1]);
            await _started[^1].WaitUntilReadyAsync();
        }

        await nginx.BalanceAsync(_running);
    }
}
