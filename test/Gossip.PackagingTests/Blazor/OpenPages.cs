using System.Globalization;

namespace Gossip.PackagingTests.Blazor;

/// <summary>The store's counter and its chat, each open in a browser. Their users never reload them.</summary>
internal sealed class OpenPages(Chromium counter, Chromium chat)
{
    private const string Count = "Number(/count: (\\d+)/.exec(document.body.innerText)[1])";

    private int _said;

    public async Task OpenAsync(Uri site)
    {
        await counter.OpenAsync(new Uri(site, "counter").AbsoluteUri);
        await chat.OpenAsync(new Uri(site, "chat.html").AbsoluteUri);
        await WaitForCounterAsync("true");
    }

    /// <summary>Returns the id of the process that has the counter's circuit.</summary>
    public async Task<int> FindCircuitAsync() => Number(await counter.EvaluateAsync("document.getElementById('circuit').textContent"));

    /// <summary>Clicks once, and returns the count.</summary>
    public async Task<int> ClickAsync()
    {
        int before = Number(await counter.EvaluateAsync(Count));
        await counter.EvaluateAsync("document.querySelector('article button').click()");
        await counter.WaitUntilAsync($"{Count} === {before + 1}", Patience.Limit);
        return before + 1;
    }

    /// <summary>Waits until the page has lost its connection and has its circuit again, without a reload.</summary>
    public Task WaitForSameCircuitAsync() => WaitForCounterAsync("window.states.includes('hide')");

    /// <summary>Waits until the page has a circuit in another process.</summary>
    public Task WaitForCircuitAsync(int otherThan) => WaitForCounterAsync($"document.getElementById('circuit').textContent !== '{otherThan}'");

    /// <summary>Holds back the counter's requests, so that it cannot reconnect.</summary>
    public Task GoOfflineAsync() => ChangeFetchAsync("new Promise(go => window.goOnline = go).then(() => realFetch(address, options))");

    public Task WaitUntilOfflineAsync() => counter.WaitUntilAsync("window.goOnline !== undefined", Patience.Limit);

    public async Task GoOnlineAsync() => await counter.EvaluateAsync("(window.fetch = realFetch, goOnline())");

    /// <summary>The counter then fares like a tab whose cookie another tab has replaced.</summary>
    public Task LoseCookieAsync() => ChangeFetchAsync("realFetch(address, { ...options, credentials: 'omit' })");

    /// <summary>Says something until it comes back. A connection that has just broken loses what is sent on it.</summary>
    /// <returns>The id of the chat's connection.</returns>
    public async Task<string> ChatAsync()
    {
        _said++;
        await chat.WaitUntilAsync($"heard.includes('{_said}') || (hub.invoke('Say', '{_said}').catch(() => {{ }}), false)", Patience.Limit);
        return await chat.EvaluateAsync("hub.connectionId");
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private async Task ChangeFetchAsync(string result) => await counter.EvaluateAsync($"(window.realFetch ??= fetch, window.fetch = (address, options) => {result})");

    /// <summary>From then on, the page notes the states of the template's dialog for reconnecting.</summary>
    private async Task WaitForCounterAsync(string condition)
    {
        await Eventually.Async(
            async () =>
            {
                try
                {
                    return await counter.EvaluateAsync($"document.getElementById('circuit').textContent !== '' && {condition}") == "true";
                }
                catch (InvalidOperationException)
                {
                    return false; // the page is loading
                }
            },
            condition);
        await counter.EvaluateAsync("""
            (window.states = [], document.getElementById('components-reconnect-modal')
              .addEventListener('components-reconnect-state-changed', event => window.states.push(event.detail.state)))
            """);
    }
}
