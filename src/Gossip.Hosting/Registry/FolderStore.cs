using System.Security.Cryptography;
using System.Text;
using Gossip.Hosting.Storage;

namespace Gossip.Hosting.Registry;

/// <summary>Keeps each entry in a file. The time of the file is that of its renewal, which a file server sets by its own clock.</summary>
internal sealed class FolderStore(Disk disk, string folder, string cluster) : IRegistryStore
{
    private const string Extension = ".json";
    private const int MaximumFileBytes = 16 * 1024;
    private const int MaximumFilesListed = 16 * IRegistryStore.MaximumRows;

    /// <summary>A hash, because the name of a cluster can contain any character, and file systems may ignore case.</summary>
    private readonly string _prefix = $"gossip-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(cluster)), 0, 8)}-";

    /// <inheritdoc />
    public string Description => $"the folder {folder}";

    /// <inheritdoc />
    public string Cluster => cluster;

    /// <inheritdoc />
    public IDocumentStore Documents => new FolderDocuments(disk, folder);

    /// <summary>Writes in place. A renewal writes the same bytes again, or changes single digits, so readers never see half of it, and it needs no free space.</summary>
    public Task WriteAsync(string id, RegistryEntry entry, CancellationToken cancellationToken) => disk.RunAsync(() =>
    {
        ReadOnlySpan<byte> content = EntryJson.Write(entry, cluster);
        using Stream file = OpenOrCreate(id);
        file.Write(content);
        if (file.Length > content.Length)
        {
            file.SetLength(content.Length);
        }

        return true;
    });

    /// <inheritdoc />
    public Task<IReadOnlyList<RegistryRow>> ReadAsync(CancellationToken cancellationToken) =>
        disk.RunAsync<IReadOnlyList<RegistryRow>>(() =>
        [
            .. disk.List(folder, $"{_prefix}*{Extension}").Take(MaximumFilesListed)
                .OrderByDescending(file => file.Written).Take(IRegistryStore.MaximumRows).Select(Read).OfType<RegistryRow>(),
        ]);

    /// <inheritdoc />
    public Task RemoveAsync(string id, CancellationToken cancellationToken) => disk.RunAsync(() =>
    {
        disk.Delete(PathOf(id));
        return true;
    });

    private string PathOf(string id) => Path.Combine(folder, _prefix + id + Extension);

    private Stream OpenOrCreate(string id)
    {
        try
        {
            disk.CreateFolder(folder);
            return disk.Open(PathOf(id), FileUse.ChangeOrCreate);
        }
        catch (UnauthorizedAccessException refusal)
        {
            throw FolderRights.Explain(refusal, folder);
        }
    }

    /// <returns>The row, or <see langword="null"/> if the file was deleted meanwhile.</returns>
    private RegistryRow? Read(ListedFile listed)
    {
        string id = Path.GetFileName(listed.Path)[_prefix.Length..^Extension.Length];
        var unreadable = new RegistryRow(id, Milliseconds(listed.Written), Entry: null);
        try
        {
            // Opening a pipe, which has no length, or a link to one would block.
            if (listed.Length is 0 or > MaximumFileBytes)
            {
                return unreadable;
            }

            using Stream file = disk.Open(listed.Path, FileUse.ReadUnlocked);
            byte[] content = new byte[Math.Min(file.Length, MaximumFileBytes)];
            int length = file.Read(content);
            RegistryEntry? entry = EntryJson.Read(content.AsMemory(0, length), cluster);
            // Network file systems cache the times in a listing, but not those of a file that was just opened.
            return new RegistryRow(unreadable.Id, Milliseconds(disk.GetWriteTime(file)), entry);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return unreadable;
        }
    }

    private static long Milliseconds(DateTime utc) => (long)(utc - DateTime.UnixEpoch).TotalMilliseconds;
}
