using System.Net;
using Gossip.Security;

namespace Gossip.ChaosTests.Platforms;

/// <summary>
/// The build for Windows under Wine. It runs .NET's code for Windows, with its paths, file locks and socket options, but on Linux's TCP.
/// Its starts would disturb other tests.
/// </summary>
[NonParallelizable]
[Platform("Linux", Reason = "Compares Windows with Linux")]
[RequiresWine]
[Category("Release")]
internal sealed class WineTests
{
    private const int PermitLimit = 10;

    private static Wine s_wine = null!;

    private readonly string _key = Convert.ToBase64String(Keyring.GenerateKey());
    private readonly CookieContainer _cookies = new();
    private readonly List<VisitedSite> _sites = [];
    private int _visits;

    [OneTimeSetUp]
    public static async Task BootAsync()
    {
        s_wine = new Wine();
        await s_wine.BootAsync();
    }

    [OneTimeTearDown]
    public static async Task ShutDownAsync() => await s_wine.DisposeAsync();

    [TearDown]
    public async Task KillAllAsync()
    {
        foreach (VisitedSite site in _sites)
        {
            await site.DisposeAsync();
        }
    }

    [Test]
    public async Task The_web_program_of_the_README_counts_on_two_instances_and_through_a_kill()
    {
        string program = await ReadmeProgram.BuildAsync();
        VisitedSite first = await StartReadmeAsync("first", program);
        string firstProcess = await VisitAsync(first);
        VisitedSite second = await StartReadmeAsync("second", program);
        string secondProcess = await VisitAsync(second);

        Assert.That(secondProcess, Is.Not.EqualTo(firstProcess));
        Assert.That(await VisitAsync(first), Is.EqualTo(firstProcess));
        Assert.That(await VisitAsync(second), Is.EqualTo(secondProcess));
        Assert.That(await first.GetAsync("/cluster"), Does.Contain("<title>Cluster</title>"));

        await first.Process.KillAsync();
        Assert.That(await VisitAsync(second), Is.EqualTo(secondProcess));

        await VisitAsync(await StartReadmeAsync("first, restarted", program));
        Assert.That(await VisitAsync(second), Is.EqualTo(secondProcess));
    }

    [Test]
    public Task Three_instances_for_Windows_share_their_work_and_outlive_a_kill() =>
        ShareAndKillAsync(third: s_wine, $"--Gossip:Registry={Wine.PathOf(TemporaryFolder.Create("registry"))}");

    [Test]
    public Task Two_instances_for_Windows_and_one_for_Linux_share_their_work_and_outlive_a_kill() => ShareAndKillAsync(third: null);

    /// <summary>Without settings, and in the project's folder, as <c>dotnet run</c> starts it.</summary>
    private async Task<VisitedSite> StartReadmeAsync(string name, string program)
    {
        var site = new VisitedSite(name, _cookies);
        _sites.Add(site);
        await site.StartProgramAsync(s_wine, program, Path.GetFullPath($"{program}/../.."), "--environment=Development");
        return site;
    }

    /// <summary>Asserts that the README's program counts the next visit, and returns the process that it names.</summary>
    private async Task<string> VisitAsync(VisitedSite site)
    {
        string counted = $"Visit {++_visits}, served by process ";
        string page = await site.GetAsync("/");
        Assert.That(page, Does.StartWith(counted));
        return page[counted.Length..];
    }

    /// <summary>The instance that has the job is killed, and one for Windows takes its name and port.</summary>
    private async Task ShareAndKillAsync(Wine? third, string? registry = null)
    {
        // With one address, a registry would list this machine's ports. That stops all programs of Wine, for many seconds on a busy machine.
        IPEndPoint[] endPoints = [.. Enumerable.Range(1, 3).Select(host => new IPEndPoint(IPAddress.Parse($"127.0.0.{host}"), FreePort.Next().Port))];
        string finding = registry ?? $"--Gossip:Seeds={string.Join<IPEndPoint>(',', endPoints)}";
        LoopbackSite[] all =
            [await StartAsync(s_wine, endPoints[0], finding), await StartAsync(s_wine, endPoints[1], finding), await StartAsync(third, endPoints[2], finding)];
        Assert.That(await GetAsync(all, "/system"), Is.EqualTo(new[] { "Windows", "Windows", third is null ? "Linux" : "Windows" }));

        await ShareSessionAsync(all);
        await ShareLimitAsync(all);

        LoopbackSite killed = await FindJobAsync(all);
        await killed.Process.KillAsync();
        LoopbackSite[] survivors = [.. all.Except([killed])];
        await Task.WhenAll(survivors.Select(site => site.ShowsAsync("/departed", "Failed")));
        await ShareSessionAsync(survivors);
        LoopbackSite worker = await FindJobAsync(survivors);

        LoopbackSite[] again = [.. survivors, await StartAsync(s_wine, killed.EndPoint, finding)];
        await ShareSessionAsync(again);
        Assert.That(await FindJobAsync(again), Is.SameAs(worker));
    }

    /// <summary>Waits until the instances know each other and are healthy. Then one visitor counts on each in turn.</summary>
    private async Task ShareSessionAsync(LoopbackSite[] sites)
    {
        string members = string.Join(' ', sites.Select(site => $"{site.EndPoint}").Order(StringComparer.Ordinal));
        foreach ((string path, string text) in new[] { ("/members", members), ("/packets", "Reachable"), ("/health", "Healthy") })
        {
            await Task.WhenAll(sites.Select(site => site.ShowsAsync(path, text)));
        }

        foreach (LoopbackSite site in sites.Concat(sites))
        {
            Assert.That(await site.GetAsync("/count"), Is.EqualTo($"{++_visits}"));
        }
    }

    private static async Task ShareLimitAsync(LoopbackSite[] sites)
    {
        int admitted = 0;
        for (int i = 0; i < PermitLimit; i++)
        {
            admitted += (await GetAsync(sites, "/limited")).Count(text => text == "admitted");
        }

        Assert.That(admitted, Is.EqualTo(PermitLimit));
    }

    /// <summary>Waits until the job runs, and returns the only instance that has it.</summary>
    private static async Task<LoopbackSite> FindJobAsync(LoopbackSite[] sites)
    {
        await Eventually.Async(async () => (await GetAsync(sites, "/job")).Contains("here"));
        string[] answers = await GetAsync(sites, "/job");
        Assert.That(answers, Has.One.EqualTo("here"));
        return sites[Array.IndexOf(answers, "here")];
    }

    private static Task<string[]> GetAsync(LoopbackSite[] sites, string path) => Task.WhenAll(sites.Select(site => site.GetAsync(path)));

    private async Task<LoopbackSite> StartAsync(Wine? wine, IPEndPoint endPoint, string finding)
    {
        var site = new LoopbackSite(endPoint, _cookies);
        _sites.Add(site);

        // After the default timeout of a limit, an instance decides alone. Code that is still being compiled answers later than that.
        await site.StartAsync(wine, $"--GOSSIP_KEY={_key}", $"--Gossip:NodeName=site-{endPoint.Port}", "--Gossip:RateLimiting:Timeout=30s", finding);
        return site;
    }
}
