using System.Security.Cryptography;

namespace Gossip.PackagingTests.Blazor;

/// <summary>What a new user does: adds the package and its one line to an application from Microsoft's template, and starts several instances.</summary>
[Category("Long")]
[Category("Release")]
public sealed class BlazorTests
{
    private readonly List<WebInstance> _started = [];
    private int _price;

    [TearDown]
    public async Task EndInstancesAsync()
    {
        foreach (WebInstance instance in _started)
        {
            await instance.DisposeAsync();
        }

        _started.Clear();
    }

    [Test]
    public async Task Two_instances_without_settings_share_login_cart_and_evictions()
    {
        await using Chromium browser = await Chromium.StartAsync();
        var ada = new Customer(browser, "ada@example.com");
        string home = TemporaryFolder.Create("home");
        Task<WebInstance> StartHereAsync() => StartAsync(home, ("ASPNETCORE_ENVIRONMENT", "Development"));
        WebInstance first = await StartHereAsync();
        await first.WaitUntilReadyAsync();
        await ada.RegisterAsync(first.Url);
        await ada.LogInAsync(first.Url);
        await ada.AddItemAsync(first.Url);

        WebInstance second = await StartHereAsync();
        await second.WaitUntilReadyAsync();

        foreach (WebInstance instance in new[] { second, first, second })
        {
            await ada.AddItemAsync(instance.Url);
        }

        await ChangePriceAsync(through: first, [first, second]);
        await ada.CountAsync(second.Url);
        await first.Process.KillAsync();
        await ada.AddItemAsync(second.Url);
    }

    [Test]
    public async Task A_rolling_deployment_with_a_key_and_a_registry_loses_no_login_or_cart()
    {
        await using Chromium browser = await Chromium.StartAsync();
        await using var proxy = new Proxy();
        await proxy.StartAsync();
        var bob = new Customer(browser, "bob@example.com");
        string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        List<WebInstance> running = [];
        for (int i = 0; i < 3; i++)
        {
            await (await DeployAsync()).WaitUntilReadyAsync();
        }

        await bob.RegisterAsync(proxy.Address);
        await bob.LogInAsync(proxy.Address);
        await ShopEverywhereAsync();
        await ChangePriceAsync(through: running[0], running);

        foreach (WebInstance old in running.ToArray())
        {
            await DeployAsync();
            await ShopEverywhereAsync();
            running.Remove(old);
            proxy.Remove(old);
            await old.Process.SignalAsync("TERM");
            await ShopUntilAsync(_ => old.Process.HasExited, "the old instance ends");
            Assert.That(await old.Process.ExitAsync(Patience.Limit), Is.Zero);
            await ChangePriceAsync(through: running[^1], running);
        }

        await ShopEverywhereAsync();

        // With a home of its own, an instance finds no login keys on its disk.
        async Task<WebInstance> DeployAsync()
        {
            WebInstance instance = await StartAsync(
                TemporaryFolder.Create("home"), ("ASPNETCORE_ENVIRONMENT", "Production"), ("GOSSIP_KEY", key), ("Gossip__Registry", "database"));
            running.Add(instance);
            proxy.Add(instance);
            return instance;
        }

        Task ShopEverywhereAsync()
        {
            HashSet<int> unseen = [.. running.Select(instance => instance.Process.Id)];
            return ShopUntilAsync(server => unseen.Remove(server) && unseen.Count == 0, "each instance serves the cart");
        }

        Task ShopUntilAsync(Func<int, bool> isDone, string expectation) => Eventually.Async(async () => isDone(await bob.AddItemAsync(proxy.Address)), expectation);
    }

    private async Task<WebInstance> StartAsync(string home, params (string Name, string Value)[] variables)
    {
        string folder = await StoreApplication.Published;
        _started.Add(new WebInstance(Path.Combine(folder, "Store.dll"), folder, home, variables));
        return _started[^1];
    }

    /// <summary>Changes the price while every instance has the page in its cache. The next request to each must get the new one.</summary>
    private async Task ChangePriceAsync(WebInstance through, IReadOnlyList<WebInstance> instances)
    {
        using var client = new HttpClient();
        await SetAsync();
        foreach (WebInstance instance in instances)
        {
            await Eventually.Async(async () => (await ReadAsync(instance)).IsCached);
        }

        await SetAsync();

        foreach (WebInstance instance in instances)
        {
            Assert.That((await ReadAsync(instance)).Price, Is.EqualTo($"{_price}"), $"the price at {instance.Url}");
        }

        async Task SetAsync() => (await client.PutAsync(new Uri(through.Url, $"prices/{++_price}"), null)).EnsureSuccessStatusCode().Dispose();

        async Task<(string Price, bool IsCached)> ReadAsync(WebInstance instance)
        {
            using HttpResponseMessage page = await client.GetAsync(new Uri(instance.Url, "prices"));
            return (await page.EnsureSuccessStatusCode().Content.ReadAsStringAsync(), page.Headers.Age is not null);
        }
    }
}
