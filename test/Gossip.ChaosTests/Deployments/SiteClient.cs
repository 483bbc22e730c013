using System.Net;
using Gossip.ChaosTests.Relay;

namespace Gossip.ChaosTests.Deployments;

/// <summary>Makes requests to the application, or to its load balancer, from within a network namespace.</summary>
internal sealed class SiteClient : IDisposable
{
    public const int Port = 8080;

    private readonly HttpClient _http;

    public SiteClient(string name, string networkNamespace, IPAddress address, int port = Port)
    {
        Name = name;
        _http = new HttpClient(NamespaceHttp.Handler(networkNamespace, new IPEndPoint(address, port)));
    }

    public string Name { get; }

    /// <summary>How often a request may be handled again. nginx does that if an instance ends during it.</summary>
    public int Repeats { get; init; }

    /// <summary>Whether each request has its own connection. A Service of Kubernetes chooses a pod only for a new one.</summary>
    public bool ClosesConnections { get; init; }

    /// <summary>Returns whether a page answers with success.</summary>
    public async Task<bool> AnswersAsync(string path) => (await GetAsync(path, new CookieContainer())).Text is not null;

    /// <returns>The text of a page, or <see langword="null"/> if the request has failed; and whether the request may have arrived.</returns>
    public async Task<(string? Text, bool WasSent)> GetAsync(string path, CookieContainer cookies)
    {
        var address = new Uri($"http://localhost{path}");

        // HttpClient repeats a request whose connection breaks, unless it has a body.
        using var request = new HttpRequestMessage(HttpMethod.Get, address) { Content = new ByteArrayContent([]) };
        request.Headers.TryAddWithoutValidation("Cookie", cookies.GetCookieHeader(address));
        request.Headers.ConnectionClose = ClosesConnections;
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            if (response.IsSuccessStatusCode && response.Headers.TryGetValues("Set-Cookie", out IEnumerable<string>? received))
            {
                cookies.SetCookies(address, string.Join(',', received));
            }

            return (response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null, true);
        }
        catch (HttpRequestException exception)
        {
            return (null, exception.HttpRequestError != HttpRequestError.ConnectionError);
        }
    }

    public void Dispose() => _http.Dispose();
}
