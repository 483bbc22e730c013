using System.Text;
using System.Text.Encodings.Web;
using Gossip.AspNetCore.CachedValues;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Html;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.TagHelpers;
using Microsoft.AspNetCore.Mvc.TagHelpers.Cache;
using Microsoft.AspNetCore.Razor.TagHelpers;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>The HTML of the tag helper <c>distributed-cache</c> belongs to the build that has rendered it.</summary>
[Category("Medium")]
public sealed class FragmentTests
{
    /// <summary>Adds the distributed cache itself. It then uses the framework's storage, as version 0.7 does.</summary>
    private const int WithoutStamps = 0;

    [Test]
    public async Task Each_build_keeps_its_own_html_until_the_application_removes_the_key()
    {
        await using var apps = new Applications();
        WebApplication first = await StartAsync(apps, build: 1, apps.Production());
        WebApplication same = await StartAsync(apps, build: 1, apps.Production(first));
        WebApplication next = await StartAsync(apps, build: 2, apps.Production(first));

        string[] shown =
            [await ShowAsync(first, "old"), await ShowAsync(next, "new"), await ShowAsync(same, "x"), await ShowAsync(next, "x")];
        await same.Get<IDistributedCache>().RemoveAsync(KeyOf(same).GenerateHashedKey());

        Assert.That(shown, Is.EqualTo(["old", "new", "old", "new"]));
        Assert.That((await ShowAsync(first, "changed"), await ShowAsync(next, "again")), Is.EqualTo(("changed", "again")));
    }

    [TestCase(1, WithoutStamps)]
    [TestCase(WithoutStamps, 1)]
    public async Task Beside_an_instance_without_stamps_each_shows_its_own_html(int writer, int reader)
    {
        await using var apps = new Applications();
        WebApplication first = await StartAsync(apps, writer, apps.Production());
        WebApplication second = await StartAsync(apps, reader, apps.Production(first));

        string[] shown = [await ShowAsync(first, "first"), await ShowAsync(second, "second"), await ShowAsync(first, "x")];

        Assert.That(shown, Is.EqualTo(["first", "second", "first"]));
    }

    [Test]
    public async Task Html_ends_at_a_full_shutdown()
    {
        await using var apps = new Applications();
        string[] settings = apps.Production();
        WebApplication first = await StartAsync(apps, build: 1, settings);
        await ShowAsync(first, "old");

        await first.StopAsync().WaitAsync(Patience.Limit);

        Assert.That(await ShowAsync(await StartAsync(apps, build: 1, settings), "new"), Is.EqualTo("new"));
    }

    [Test]
    public async Task The_start_logs_the_id_of_the_build()
    {
        await using var apps = new Applications();

        WebApplication app = await StartAsync(apps, build: 7, apps.Production());

        Assert.That(apps.Log.Entries.Select(entry => entry.Text), Has.One.Contains($"runs build {app.Get<BuildId>().Value}"));
    }

    private static CacheTagKey KeyOf(WebApplication app) =>
        new(new DistributedCacheTagHelper(app.Get<IDistributedCacheTagHelperService>(), app.Get<HtmlEncoder>())
        {
            Name = "footer",
            ViewContext = new() { HttpContext = new DefaultHttpContext(), RouteData = new() },
        });

    /// <summary>Runs the framework's service of the tag helper, with the HTML that the page would render.</summary>
    private static async Task<string> ShowAsync(WebApplication app, string rendered)
    {
        var output = new TagHelperOutput("footer", [], (_, _) => Task.FromResult(new DefaultTagHelperContent().SetContent(rendered)));
        var options = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) };
        IHtmlContent html = await app.Get<IDistributedCacheTagHelperService>().ProcessContentAsync(output, KeyOf(app), options);
        var text = new StringBuilder();
        await using var writer = new StringWriter(text);
        html.WriteTo(writer, HtmlEncoder.Default);
        return text.ToString();
    }

    private static Task<WebApplication> StartAsync(Applications apps, int build, string[] settings) => apps.StartAsync(
        builder =>
        {
            builder.AddGossip().Services.AddSingleton(new BuildId(new Guid(build, 0, 0, new byte[8]))).AddRazorPages();
            if (build == WithoutStamps)
            {
                builder.Services.AddGossipDistributedCache();
            }
        },
        settings);
}
