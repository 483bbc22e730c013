using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Hosting.Kubernetes;

/// <summary>Sends requests to the API server as the pod's service account. It trusts only the cluster's CA.</summary>
internal sealed class ApiClient(ServiceAccount account) : IDisposable
{
    /// <summary>In bytes. More than a page of the largest Leases.</summary>
    private const int LongestAnswer = 32 << 20;

    /// <summary>The Service may lead to a server that is gone. A later connection can get another before the entry expires.</summary>
    private static readonly TimeSpan TimeToConnect = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private HttpClient? _client;
    private string? _authorities;
    private bool _isDisposed;

    public string Namespace => field ??= account.ReadNamespace();

    /// <summary>Reads the token for each request, because the kubelet rotates it.</summary>
    /// <exception cref="HttpRequestException">The server was not reached, or has a certificate that is not valid for it.</exception>
    public async Task<ApiAnswer> SendAsync(HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken)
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
            using HttpResponseMessage response = await GetClient().SendAsync(request, cancellationToken);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            return new ApiAnswer(response.StatusCode, body, response.Headers.RetryAfter?.Delta);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string advice = exception is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                ? $"Its certificate must name that address, and come from a root CA in {account.Folder}."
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

    /// <summary>A rotation of the CA replaces the client. A call that is under way then fails, and its caller tries again.</summary>
    private HttpClient GetClient()
    {
        string authorities = account.ReadAuthorities();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_client is null || authorities != _authorities)
            {
                HttpClient? former = _client;
                _client = new HttpClient(CreateHandler(authorities)) { MaxResponseContentBufferSize = LongestAnswer };
                _authorities = authorities;
                former?.Dispose();
            }

            return _client;
        }
    }

    private static SocketsHttpHandler CreateHandler(string authorities)
    {
        // Kubernetes has no revocation of certificates.
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.ImportFromPem(authorities);
        return new SocketsHttpHandler
        {
            SslOptions = { CertificateChainPolicy = policy },
            ConnectTimeout = TimeToConnect,
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null, // or each renewal would be a trace of the application
        };
    }
}

/// <summary>A response of the API server.</summary>
internal sealed record ApiAnswer(HttpStatusCode Status, byte[] Body, TimeSpan? RetryAfter);
