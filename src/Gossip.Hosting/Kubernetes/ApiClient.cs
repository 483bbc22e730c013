using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using Gossip.Scheduling;

namespace Gossip.Hosting.Kubernetes;

/// <summary>Sends requests to the API server as the pod's service account. It trusts only the cluster's CA.</summary>
internal sealed class ApiClient(ServiceAccount account, TimeProvider time) : IDisposable
{
    /// <summary>In bytes. More than a page of the largest Leases.</summary>
    private const int LongestAnswer = 32 << 20;

    /// <summary>A connection may lead to a server that is gone. A new one can reach another before the entry expires.</summary>
    public static readonly TimeSpan TimeForFirstAttempt = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private HttpClient? _client;
    private string? _authorities;
    private bool _isDisposed;

    /// <summary>
    /// How long the last answer to each method took. A first attempt gets that much more time, so that a slow server is asked once.
    /// An admission webhook delays only some methods.
    /// </summary>
    private readonly ConcurrentDictionary<HttpMethod, TimeSpan> _lastTimes = new();

    public string Namespace => field ??= account.ReadNamespace();

    /// <summary>Sends a request, and once more on a new connection if no answer comes soon. So it must be safe to repeat.</summary>
    /// <exception cref="HttpRequestException">The server was not reached, or has a certificate that is not valid for it.</exception>
    public async Task<ApiAnswer> SendAsync(HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken)
    {
        HttpClient client = GetClient(silent: null);
        using LinkedTimeout deadline = time.CreateTimeout(TimeForFirstAttempt + _lastTimes.GetValueOrDefault(method), cancellationToken);
        try
        {
            return await SendOnceAsync(client, method, path, json, deadline.Token);
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return await SendOnceAsync(GetClient(silent: client), method, path, json, cancellationToken);
        }
    }

    /// <summary>Reads the token for each request, because the kubelet rotates it.</summary>
    private async Task<ApiAnswer> SendOnceAsync(
        HttpClient client, HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, new Uri(account.Server, path));
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", account.ReadToken());
        request.Headers.Accept.ParseAdd("application/json");
        request.Headers.UserAgent.ParseAdd("gossip");
        if (json is not null)
        {
            string type = method == HttpMethod.Patch ? "application/apply-patch+yaml" : "application/json";
            request.Content = new ByteArrayContent(json) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };
        }

        try
        {
            long began = time.GetTimestamp();
            using HttpResponseMessage response = await client.SendAsync(request, cancellationToken);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            _lastTimes[method] = time.GetElapsedTime(began);
            return new ApiAnswer(response.StatusCode, body, response.Headers.RetryAfter?.Delta);
        }
        catch (HttpRequestException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string advice = exception.HttpRequestError == HttpRequestError.SecureConnectionError
                ? $"Its certificate must name that address, and come from a CA in {account.Folder}."
                : "If a network policy restricts egress, allow the API server.";
            throw new HttpRequestException(
                $"The API server, {account.Server}, was not reached: {exception.GetBaseException().Message.TrimEnd('.')}. {advice}",
                exception);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _client?.Dispose();
        }
    }

    /// <summary>Replaces a client that was silent, or has a former CA. That cancels its other requests.</summary>
    private HttpClient GetClient(HttpClient? silent)
    {
        string authorities = account.ReadAuthorities();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_client is null || _client == silent || authorities != _authorities)
            {
                HttpClient? former = _client;
                _client = new HttpClient(CreateHandler(authorities)) { MaxResponseContentBufferSize = LongestAnswer };
                _authorities = authorities;
                former?.Dispose();
            }

            return _client;
        }
    }

    private static SocketsHttpHandler CreateHandler(string authorities) => new()
    {
        SslOptions = new TrustAnchors(authorities).CreateOptions(),
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null, // or each renewal would be a trace of the application
    };
}

/// <summary>A response of the API server.</summary>
internal sealed record ApiAnswer(HttpStatusCode Status, byte[] Body, TimeSpan? RetryAfter);
