using System.Net;
using System.Security;
using Gossip.Hosting.Registry;

namespace Gossip.Hosting.Kubernetes;

/// <summary>
/// The four calls that the registry makes, each with one verb of its Role. A set is the Leases of the pod's namespace with one label.
/// </summary>
internal sealed class LeaseApi(ApiClient client, TimeProvider time)
{
    private const int PageLength = 100;
    private const int MostAttempts = 4;

    private static readonly TimeSpan DefaultPause = TimeSpan.FromSeconds(1);

    /// <summary>Where the Leases are, for messages.</summary>
    public string Description => $"the Kubernetes namespace {client.Namespace}";

    private string Collection => $"/apis/coordination.k8s.io/v1/namespaces/{Uri.EscapeDataString(client.Namespace)}/leases";

    /// <summary>Adds or renews a Lease with a server-side apply. Its id must be random, so that no other object has its name.</summary>
    public async Task ApplyAsync(string set, string id, string content, CancellationToken cancellationToken)
    {
        string path = $"{PathOf(set, id)}?fieldManager={LeaseJson.Manager}&force=true";
        Check(await SendAsync(HttpMethod.Patch, path, LeaseJson.Write(set, id, content, time.GetUtcNow()), cancellationToken));
    }

    /// <summary>Adds a Lease, and never replaces one.</summary>
    /// <returns><see langword="false"/> if its name is taken.</returns>
    public async Task<bool> TryCreateAsync(string set, string id, string content, CancellationToken cancellationToken)
    {
        byte[] lease = LeaseJson.Write(set, id, content, time.GetUtcNow());
        ApiAnswer answer = await SendAsync(HttpMethod.Post, $"{Collection}?fieldManager={LeaseJson.Manager}", lease, cancellationToken);
        if (answer.Status == HttpStatusCode.Conflict)
        {
            return false;
        }

        Check(answer);
        return true;
    }

    /// <summary>Lists a set. It names no resource version, so the list has every write that has returned.</summary>
    public async Task<List<Lease>> ListAsync(string set, int most, CancellationToken cancellationToken)
    {
        string first = $"{Collection}?labelSelector={Uri.EscapeDataString(LeaseJson.SelectorOf(set))}&limit={PageLength}";
        string path = first;
        List<Lease> all = [];
        int attempts = 1;
        while (true)
        {
            ApiAnswer answer = await SendAsync(HttpMethod.Get, path, json: null, cancellationToken);
            if (answer.Status == HttpStatusCode.Gone && attempts < MostAttempts)
            {
                // The token has expired, and pages of two lists do not make a whole one.
                attempts++;
                all.Clear();
                path = first;
                continue;
            }

            Check(answer);
            (List<Lease> page, string next) = LeaseJson.ReadPage(answer.Body, set);
            all.AddRange(page.Take(most - all.Count));
            if (next.Length == 0 || all.Count == most)
            {
                return all;
            }

            path = $"{first}&continue={Uri.EscapeDataString(next)}";
        }
    }

    /// <summary>Deletes a Lease that this instance has written or listed, if it still exists.</summary>
    public async Task DeleteAsync(string set, string id, CancellationToken cancellationToken)
    {
        ApiAnswer answer = await SendAsync(HttpMethod.Delete, PathOf(set, id), json: null, cancellationToken);
        if (answer.Status != HttpStatusCode.NotFound)
        {
            Check(answer);
        }
    }

    private string PathOf(string set, string id) => $"{Collection}/{Uri.EscapeDataString(LeaseJson.NameOf(set, id))}";

    private async Task<ApiAnswer> SendAsync(HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            ApiAnswer answer = await client.SendAsync(method, path, json, cancellationToken);
            if (attempt == MostAttempts || FindPause(method, answer) is not { } pause)
            {
                return answer;
            }

            await Task.Delay(pause < RegistryCalls.Limit ? pause : RegistryCalls.Limit, time, cancellationToken);
        }
    }

    /// <summary>Returns when to repeat a request; <see langword="null"/> if the answer is final.</summary>
    private static TimeSpan? FindPause(HttpMethod method, ApiAnswer answer) => answer.Status switch
    {
        HttpStatusCode.TooManyRequests => answer.RetryAfter ?? DefaultPause,
        HttpStatusCode.Conflict when method != HttpMethod.Post => TimeSpan.Zero,
        >= HttpStatusCode.InternalServerError => answer.RetryAfter,
        _ => null,
    };

    /// <summary>A denial has its own type of exception, because the log tells each type once in an outage.</summary>
    private void Check(ApiAnswer answer)
    {
        if (answer.Status is >= HttpStatusCode.OK and < HttpStatusCode.MultipleChoices)
        {
            return;
        }

        string text = $"The API server has answered {(int)answer.Status}: {LeaseJson.ReadMessage(answer.Body)}".TrimEnd(':', ' ', '.');
        throw answer.Status switch
        {
            HttpStatusCode.Forbidden => new SecurityException(
                $"{text}. Bind the pod's service account to a Role in the namespace {client.Namespace} with the verbs create, patch, "
                + "list and delete for leases of the API group coordination.k8s.io."),
            HttpStatusCode.Unauthorized => new SecurityException(
                $"{text}. It does not accept the pod's token. If the pod or its service account was deleted, replace the pod."),
            _ => new IOException($"{text}."),
        };
    }
}
