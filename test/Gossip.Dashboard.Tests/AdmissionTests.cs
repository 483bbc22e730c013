using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Dashboard.Tests;

/// <summary>Who may see the page.</summary>
internal sealed class AdmissionTests
{
    [Test]
    public async Task In_development_the_page_is_open()
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3));

        Assert.That((await site.GetAsync("192.0.2.7")).Status, Is.EqualTo(200));
    }

    [TestCase("Production", "text/html", "")]
    [TestCase("Production", "application/json", "")]
    [TestCase("Production", "text/event-stream", "")]
    [TestCase("Production", "*/*", "?gossip-file=script")]
    [TestCase("Production", "application/json", "?gossip-file=style")]
    [TestCase("Staging", "application/json", "")]
    [TestCase("Development2", "application/json", "")]
    public async Task Outside_Development_all_is_closed_without_a_policy(string environment, string accept, string query)
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3), environment);

        // As a reverse proxy on the same machine forwards it, without a header that says so.
        (int status, string type, _, string body) = await site.GetAsync("127.0.0.1", accept, query).WaitAsync(Patience.Limit);

        Assert.That((status, type), Is.EqualTo((403, "text/plain; charset=utf-8")));
        Assert.That(body, Does.Contain("RequireAuthorization").And.Not.Contain("shop-1").And.Not.Match("[0-9a-f]{32}"));
    }

    [Test]
    public async Task The_log_says_once_how_to_open_the_page()
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3), "Production");

        await site.GetAsync();
        await site.GetAsync();

        (_, _, string text) = site.Log.Entries.Single(entry => entry.Id == 120);
        Assert.That(text, Does.Contain("RequireAuthorization"));
    }

    [TestCase("127.0.0.1", true)]
    [TestCase("::1", true)]
    [TestCase("::ffff:127.0.0.1", true)]
    [TestCase("192.0.2.7", false)]
    [TestCase("10.0.0.7", false)]
    [TestCase("fe80::7", false)]
    [TestCase(null, false)]
    public async Task The_code_from_the_log_opens_the_page_on_the_same_machine_only(string? from, bool isOpen)
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3), "Production");
        string query = await site.FindCodeAsync();

        Assert.That((await site.GetAsync(from, query: query)).Status, Is.EqualTo(isOpen ? 200 : 403));
        Assert.That((await site.GetAsync(from, query: "?code=")).Status, Is.EqualTo(403));
        Assert.That((await site.GetAsync(from, query: $"{query}0")).Status, Is.EqualTo(403));
        Assert.That((await site.GetAsync(from, query: query[..^1])).Status, Is.EqualTo(403));
        Assert.That((await site.GetAsync(from)).Status, Is.EqualTo(403), "each request needs the code");
    }

    [TestCase("X-Forwarded-For", "127.0.0.1")]
    [TestCase("X-Real-IP", "127.0.0.1")]
    [TestCase("Forwarded", "for=127.0.0.1")]
    [TestCase("Host", "localhost")]
    public async Task No_header_makes_a_request_local(string header, string value)
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3), "Production");
        string query = await site.FindCodeAsync();

        Assert.That((await site.SendAsync("127.0.0.1", query, header, value)).StatusCode, Is.EqualTo(200));
        Assert.That((await site.SendAsync("192.0.2.7", query, header, value)).StatusCode, Is.EqualTo(403));
    }

    [Test]
    public async Task Each_kind_of_answer_needs_the_right_code_and_the_same_machine(
        [Values("text/html", "application/json", "text/event-stream")] string accept)
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3), "Production");
        string code = await site.FindCodeAsync();

        Assert.That(await StatusAsync(Site.OwnAddress, "?code=wrong"), Is.EqualTo(403));
        Assert.That(await StatusAsync("10.0.0.6", code), Is.EqualTo(403));
        Assert.That(await StatusAsync(Site.OwnAddress, code), Is.EqualTo(200));

        async Task<int> StatusAsync(string from, string query) => (await site.SendAsync(from, query, "Accept", accept)).StatusCode;
    }

    [Test]
    public async Task No_cache_or_other_site_gets_an_answer_or_its_address(
        [Values("text/html", "application/json")] string accept, [Values("Development", "Production")] string environment)
    {
        await using Site site = await Site.StartAsync(new MadeUpNode(3), environment);

        IHeaderDictionary headers = (await site.SendAsync("127.0.0.1", "", "Accept", accept)).Headers;

        Assert.That($"{headers.CacheControl}", Is.EqualTo("no-store"));
        Assert.That($"{headers["Referrer-Policy"]}", Is.EqualTo("no-referrer"));
        Assert.That($"{headers["Cross-Origin-Resource-Policy"]}", Is.EqualTo("same-origin"));
        Assert.That($"{headers.XContentTypeOptions}", Is.EqualTo("nosniff"));
        Assert.That($"{headers.ContentSecurityPolicy}", Does.Contain("frame-ancestors 'none'"));
        Assert.That(headers.AccessControlAllowOrigin, Is.Empty);
    }

    [TestCase("operator", 200)]
    [TestCase("guest", 403)]
    [TestCase("", 401)]
    public async Task The_policy_decides_who_sees_the_page(string role, int status)
    {
        await using Site site = await Site.StartAsync(
            new MadeUpNode(3), "Production", endpoint => endpoint.RequireAuthorization(policy => policy.RequireRole("operator")), services: AddRoles);

        Assert.That((await site.GetAsync("192.0.2.7", query: $"?role={role}")).Status, Is.EqualTo(status));
    }

    [Test]
    public async Task AllowAnonymous_does_not_open_the_page()
    {
        await using Site site = await Site.StartAsync(
            new MadeUpNode(3), "Production", endpoint => endpoint.RequireAuthorization().AllowAnonymous(), services: AddRoles);

        Assert.That((await site.GetAsync("192.0.2.7")).Status, Is.EqualTo(403));
    }

    [Test]
    public void An_application_without_a_cluster_is_told_to_add_one() =>
        Assert.That(
            async () => await Site.StartAsync(app => app.MapGossip()),
            Throws.InvalidOperationException.With.Message.Contains("AddGossip"));

    private static void AddRoles(IServiceCollection services)
    {
        services.AddAuthorization();
        services.AddAuthentication("query").AddScheme<AuthenticationSchemeOptions, RoleInQuery>("query", null);
    }

    /// <summary>Believes the role in the address.</summary>
    private sealed class RoleInQuery(
        Microsoft.Extensions.Options.IOptionsMonitor<AuthenticationSchemeOptions> options, Microsoft.Extensions.Logging.ILoggerFactory loggers,
        System.Text.Encodings.Web.UrlEncoder encoder) : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            string role = $"{Request.Query["role"]}";
            return Task.FromResult(role.Length == 0
                ? AuthenticateResult.NoResult()
                : AuthenticateResult.Success(new AuthenticationTicket(
                    new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Role, role)], Scheme.Name)), Scheme.Name)));
        }
    }
}
