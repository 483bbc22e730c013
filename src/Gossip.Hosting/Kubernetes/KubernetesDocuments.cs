using System.Buffers.Text;
using Gossip.Hosting.Storage;

namespace Gossip.Hosting.Kubernetes;

/// <summary>
/// Keeps each document in a Lease, in Base64. A ConfigMap would hold more, but a Role for those would open all others of the namespace.
/// </summary>
internal sealed class KubernetesDocuments(LeaseApi api) : IDocumentStore
{
    /// <summary>In bytes. In Base64, this leaves a little of the 256 KiB that Kubernetes allows for all annotations of an object.</summary>
    public const int LongestDocument = 190 * 1024;

    /// <inheritdoc />
    public string Description => api.Description;

    /// <inheritdoc />
    public async Task<List<(string Id, byte[] Content)>> ReadAsync(string scope, CancellationToken cancellationToken)
    {
        List<Lease> leases = await api.ListAsync(SetOf(scope), IDocumentStore.MaximumDocuments, cancellationToken);
        return leases.ConvertAll(lease => (lease.Id, Base64.IsValid(lease.Content) ? Convert.FromBase64String(lease.Content) : []));
    }

    /// <inheritdoc />
    public async Task AddAsync(string scope, string id, byte[] content, CancellationToken cancellationToken)
    {
        if (content.Length > LongestDocument)
        {
            throw new IOException(
                $"The document has {content.Length} bytes, and a Lease holds {LongestDocument}. Earlier documents stay as they are. "
                + "Delete Data Protection keys that are no longer needed, or set Registry to 'database' or to a shared folder.");
        }

        if (await api.TryCreateAsync(SetOf(scope), id, Convert.ToBase64String(content), cancellationToken))
        {
            return;
        }

        // An earlier attempt may have succeeded although its answer was lost.
        List<(string Id, byte[] Content)> stored = await ReadAsync(scope, cancellationToken);
        if (!stored.Exists(document => document.Id == id && document.Content.AsSpan().SequenceEqual(content)))
        {
            throw new IOException($"The Lease {LeaseJson.NameOf(SetOf(scope), id)} conflicts with another object, which stays as it is.");
        }
    }

    /// <inheritdoc />
    public Task RemoveAsync(string scope, string id, CancellationToken cancellationToken) =>
        api.DeleteAsync(SetOf(scope), id, cancellationToken);

    /// <inheritdoc />
    public string FindDeleteCommand(string scope, string id) => $"kubectl delete lease {LeaseJson.NameOf(SetOf(scope), id)}";

    private static string SetOf(string scope) => $"data-{scope}";
}
