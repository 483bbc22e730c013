using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;

namespace Gossip.AspNetCore.Tests.Procedures;

/// <summary>A user of the <see cref="LoginSite"/>, with a login, a session, an open form, and a protected value in the database.</summary>
internal sealed class Visitor
{
    private readonly CookieContainer _cookies = new();
    private string _form = "";

    public string Stored { get; set; } = "";

    public static async Task<Visitor> LogInAsync(WebApplication app)
    {
        var visitor = new Visitor { Stored = app.Protector().Protect("address") };
        await visitor.SendAsync(app, HttpMethod.Get, "/login");
        visitor._form = await visitor.SendAsync(app, HttpMethod.Get, "/form");
        return visitor;
    }

    public async Task<bool> IsLoggedInAsync(WebApplication app) => await SendAsync(app, HttpMethod.Get, "/user") == "ann";

    public async Task<bool> HasSessionAsync(WebApplication app) => await SendAsync(app, HttpMethod.Get, "/cart") == "apples";

    public async Task AssertServedByAsync(params WebApplication[] instances)
    {
        foreach (WebApplication app in instances)
        {
            Assert.That(await IsLoggedInAsync(app), "the login is accepted");
            Assert.That(await SendAsync(app, HttpMethod.Post, "/form"), Is.EqualTo("true"), "the form is accepted");
            Assert.That(app.Protector().Unprotect(Stored), Is.EqualTo("address"));
        }
    }

    private async Task<string> SendAsync(WebApplication app, HttpMethod method, string path)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, CookieContainer = _cookies };
        using var browser = new HttpClient(handler) { Timeout = Patience.Limit };
        using var request = new HttpRequestMessage(method, app.Urls.Single() + path);
        request.Headers.Add("RequestVerificationToken", _form);
        using HttpResponseMessage response = await browser.SendAsync(request);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
