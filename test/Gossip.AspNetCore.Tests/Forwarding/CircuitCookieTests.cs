using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.AspNetCore.CachedValues;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore.Tests.Forwarding;

/// <summary>The cookie that leads a browser to its circuits, while instances of two builds run.</summary>
public sealed class CircuitCookieTests
{
    private const string Origin = "https://shop.example";
    private const string Negotiate = "/_blazor/negotiate?negotiateVersion=1";
    private const string Initializers = "/_blazor/initializers";
    private const string Disconnect = "/_blazor/disconnect";

    /// <summary>The cookie's name for <see cref="Origin"/>, in 0.15 too.</summary>
    private const string Name = ".Gossip.Circuit.66b071f3";

    private static readonly Guid Blue = new("b1b1b1b1-0000-0000-0000-000000000001");
    private static readonly Guid Green = new("62626262-0000-0000-0000-000000000002");

    [Test]
    public async Task The_cookie_names_the_build_in_a_form_that_0_15_reads()
    {
        await using Farm farm = WithBuilds();
        WebApplication blue = await StartAsync(farm, Blue);

        using HttpResponseMessage answer = await SendAsync(farm, blue, Negotiate, cookie: null);

        SetCookieHeaderValue cookie = CookiesOf(answer).Single();
        string mark = await MarkOfAsync(farm, blue);
        Assert.That((cookie.Name.Value, cookie.Value.Value), Is.EqualTo((Name, $"{mark}b1b1b1b1000000000000000000000001")));
        Assert.That(Regex.IsMatch(cookie.Value.Value!, @"^g1\.[0-9a-f]{16}\.[^&]"), Is.True, "all that 0.15 asks of the value");
    }

    [Test]
    public async Task A_negotiation_follows_the_cookie_of_another_build([Values] bool isOf015)
    {
        await using Farm farm = WithBuilds();
        (WebApplication blue, WebApplication green) = (await StartAsync(farm, Blue), await StartAsync(farm, Green));

        using HttpResponseMessage answer = await SendAsync(farm, green, Negotiate, await CookieOfAsync(farm, blue, isOf015));

        string? token = (string?)JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["connectionToken"];
        Assert.That(token, Does.StartWith(await MarkOfAsync(farm, blue)));
        Assert.That(CookiesOf(answer).Select(cookie => cookie.Expires), Has.All.Null);
    }

    [Test]
    public async Task Another_build_deletes_it_when_a_page_may_be_new(
        [Values(Initializers, Disconnect)] string path, [Values] bool isOf015)
    {
        await using Farm farm = WithBuilds(hasInitializers: path == Disconnect);
        (WebApplication blue, WebApplication green) = (await StartAsync(farm, Blue), await StartAsync(farm, Green));

        using HttpResponseMessage answer = await SendAsync(farm, green, path, await CookieOfAsync(farm, blue, isOf015));

        SetCookieHeaderValue deletion = CookiesOf(answer).Single();
        Assert.That((deletion.Name.Value, deletion.Expires), Is.EqualTo((Name, DateTimeOffset.UnixEpoch)));
        Assert.That(deletion.Path.HasValue, Is.False, "the browser must find the same default path as for the negotiation");
    }

    [Test]
    public async Task Without_initializers_the_end_of_a_page_leaves_it_for_other_pages([Values] bool isOf015)
    {
        await using Farm farm = WithBuilds();
        (WebApplication blue, WebApplication green) = (await StartAsync(farm, Blue), await StartAsync(farm, Green));

        using HttpResponseMessage answer = await SendAsync(farm, green, Disconnect, await CookieOfAsync(farm, blue, isOf015));

        Assert.That(CookiesOf(answer), Is.Empty);
    }

    [Test]
    public async Task The_same_build_keeps_it([Values(Initializers, Disconnect)] string path)
    {
        await using Farm farm = WithBuilds(hasInitializers: true);
        (WebApplication owner, WebApplication entry) = (await StartAsync(farm, Blue), await StartAsync(farm, Blue));

        using HttpResponseMessage answer = await SendAsync(farm, entry, path, await CookieOfAsync(farm, owner, isOf015: false));

        Assert.That(CookiesOf(answer), Is.Empty);
    }

    [Test]
    public async Task The_cookie_of_another_application_in_the_cluster_stays()
    {
        await using Farm farm = WithBuilds();
        WebApplication shop = await StartAsync(farm, Blue);
        WebApplication office = await StartAsync(farm, Green, "Gossip:Application=office");

        using HttpResponseMessage answer = await SendAsync(farm, office, Initializers, await CookieOfAsync(farm, shop, isOf015: false));

        Assert.That(CookiesOf(answer), Is.Empty);
    }

    [TestCase("g1.0123456789abcdef.circuit")]
    [TestCase("g1.0123456789abcdef.")]
    [TestCase("g1")]
    public async Task A_cookie_that_names_no_member_stays(string value)
    {
        await using Farm farm = WithBuilds();

        using HttpResponseMessage answer = await SendAsync(farm, await StartAsync(farm, Green), Initializers, $"{Name}={value}");

        Assert.That(CookiesOf(answer.EnsureSuccessStatusCode()), Is.Empty);
    }

    [Test]
    public async Task Only_an_application_with_Blazor_reads_its_build_at_the_start([Values] bool hasBlazor)
    {
        await using Farm farm = hasBlazor ? Farm.WithBlazor() : new Farm();
        bool isRead = false;
        farm.Configure += builder => builder.Services.AddSingleton(_ =>
        {
            isRead = true;
            return new BuildId(Blue);
        });

        await farm.StartAsync("one");

        Assert.That(isRead, Is.EqualTo(hasBlazor));
    }

    private static Farm WithBuilds(bool hasInitializers = false)
    {
        Farm farm = Farm.WithBlazor();
        farm.Configure += builder => builder.Services.AddSingleton(new BuildId(new Guid(builder.Configuration["Build"]!)));
        if (hasInitializers)
        {
            farm.Configure += builder => AddInitializer(builder.Environment);
        }

        return farm;
    }

    /// <summary>Writes the file in which the SDK lists an application's JavaScript initializers.</summary>
    private static void AddInitializer(IWebHostEnvironment environment)
    {
        string root = TemporaryFolder.Create("wwwroot");
        File.WriteAllText(Path.Combine(root, $"{environment.ApplicationName}.modules.json"), """["shop.lib.module.js"]""");
        environment.WebRootFileProvider = new PhysicalFileProvider(root);
    }

    private static Task<WebApplication> StartAsync(Farm farm, Guid build, params string[] settings) =>
        farm.StartAsync($"{Guid.NewGuid()}", [$"Build={build}", .. settings]);

    private static async Task<string> MarkOfAsync(Farm farm, WebApplication app) => (await farm.IdOfAsync(app))[..^1];

    private static async Task<string> CookieOfAsync(Farm farm, WebApplication owner, bool isOf015)
    {
        if (isOf015)
        {
            return $"{Name}={await MarkOfAsync(farm, owner)}circuit";
        }

        using HttpResponseMessage answer = await SendAsync(farm, owner, Negotiate, cookie: null);
        return $"{Name}={CookiesOf(answer).Single().Value}";
    }

    /// <summary>Like a browser, this sends the origin only with a POST.</summary>
    private static async Task<HttpResponseMessage> SendAsync(Farm farm, WebApplication app, string path, string? cookie)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, app.At(path));
        if (path != Initializers)
        {
            request.Method = HttpMethod.Post;
            request.Headers.Add(HeaderNames.Origin, Origin);
        }

        if (cookie is not null)
        {
            request.Headers.Add(HeaderNames.Cookie, cookie);
        }

        return await farm.Http.SendAsync(request);
    }

    private static IList<SetCookieHeaderValue> CookiesOf(HttpResponseMessage answer) =>
        answer.Headers.TryGetValues(HeaderNames.SetCookie, out IEnumerable<string>? lines)
            ? SetCookieHeaderValue.ParseList([.. lines])
            : [];
}
