using System.Globalization;

namespace Gossip.PackagingTests.Blazor;

/// <summary>A person who uses the store in a browser.</summary>
internal sealed class Customer(Chromium browser, string email)
{
    private const string Password = "Not-a-secret-1";

    private int _items;

    /// <summary>Goes through the template's pages. They show the link that a real application would send by mail.</summary>
    public async Task RegisterAsync(Uri site)
    {
        await OpenAsync(new Uri(site, "Account/Register"));
        await SubmitAsync(("Input.Email", email), ("Input.Password", Password), ("Input.ConfirmPassword", Password));
        await SeeAsync("Click here to confirm your account");
        await OpenAsync(new Uri(await browser.EvaluateAsync("document.querySelector('a[href*=ConfirmEmail]').href")));
        await SeeAsync("Thank you for confirming your email");
    }

    /// <summary>Asks for a page that needs a login, and is led to the form and back.</summary>
    public async Task LogInAsync(Uri site)
    {
        await OpenAsync(new Uri(site, "auth"));
        await SubmitAsync(("Input.Email", email), ("Input.Password", Password));
        await SeeAsync($"Hello {email}!");
    }

    /// <summary>Adds an item to the cart. Fails unless the customer is still logged in, and the cart has all earlier items.</summary>
    /// <returns>The id of the process that served the page.</returns>
    public async Task<int> AddItemAsync(Uri site)
    {
        await OpenAsync(new Uri(site, "cart/add"));
        string page = await browser.EvaluateAsync("document.body.innerText"), expected = $"{email} has {++_items} items, says ";
        Assert.That(page, Does.StartWith(expected));
        return int.Parse(page[expected.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>Clicks the template's counter until its circuit has started. That runs on SignalR.</summary>
    public async Task CountAsync(Uri site)
    {
        await OpenAsync(new Uri(site, "counter"));
        await browser.WaitUntilAsync("document.querySelector('article button').click() || /count: [1-9]/.test(document.body.innerText)", Patience.Limit);
    }

    private async Task OpenAsync(Uri page)
    {
        await browser.EvaluateAsync("window.isFormerPage = true");
        await browser.OpenAsync(page.AbsoluteUri);
        await WaitForNextPageAsync();
    }

    private async Task SubmitAsync(params (string Id, string Value)[] fields)
    {
        foreach ((string id, string value) in fields)
        {
            await browser.EvaluateAsync($"document.getElementById('{id}').value = '{value}'");
        }

        await browser.EvaluateAsync("(window.isFormerPage = true, document.querySelector('article button[type=submit]').click())");
        await WaitForNextPageAsync();
    }

    private Task WaitForNextPageAsync() => Eventually.Async(async () =>
    {
        try
        {
            return await browser.EvaluateAsync("!window.isFormerPage && document.readyState === 'complete'") == "true";
        }
        catch (InvalidOperationException)
        {
            return false; // the page that was asked is gone
        }
    });

    private async Task SeeAsync(string text) => Assert.That(await browser.EvaluateAsync("document.body.innerText"), Does.Contain(text));
}
