using System.Security.Cryptography;
using System.Text;
using Gossip.Hosting.Registry;
using Gossip.Hosting.Storage;

namespace Gossip.Hosting.Kubernetes;

/// <summary>Keeps each entry in a Lease.</summary>
internal sealed class KubernetesStore(LeaseApi api, string cluster) : IRegistryStore
{
    private const int MostListed = 16 * IRegistryStore.MaximumRows;

    /// <summary>A hash, because the name of a cluster can contain any character, and a label cannot.</summary>
    private readonly string _set = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(cluster)), 0, 8);

    /// <inheritdoc />
    public string Description => api.Description;

    /// <inheritdoc />
    public string Cluster => cluster;

    /// <inheritdoc />
    public IDocumentStore Documents => new KubernetesDocuments(api);

    /// <inheritdoc />
    public Task WriteAsync(string id, RegistryEntry entry, CancellationToken cancellationToken) =>
        api.ApplyAsync(_set, id, Encoding.UTF8.GetString(EntryJson.Write(entry, cluster)), cancellationToken);

    /// <inheritdoc />
    public async Task<IReadOnlyList<RegistryRow>> ReadAsync(CancellationToken cancellationToken)
    {
        List<Lease> leases = await api.ListAsync(_set, MostListed, cancellationToken);
        return [.. leases.OrderByDescending(lease => lease.Renewed).Take(IRegistryStore.MaximumRows).Select(RowOf)];
    }

    /// <inheritdoc />
    public Task RemoveAsync(string id, CancellationToken cancellationToken) => api.DeleteAsync(_set, id, cancellationToken);

    private RegistryRow RowOf(Lease lease) =>
        new(lease.Id, lease.Renewed.ToUnixTimeMilliseconds(), EntryJson.Read(Encoding.UTF8.GetBytes(lease.Content), cluster));
}
