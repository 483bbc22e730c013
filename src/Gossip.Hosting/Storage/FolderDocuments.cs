namespace Gossip.Hosting.Storage;

/// <summary>Keeps each document in a file.</summary>
internal sealed class FolderDocuments(string folder) : IDocumentStore
{
    private const string Extension = ".sealed";

    /// <summary>Listings after the first, while other instances replace documents.</summary>
    private const int MostRepeats = 8;

    /// <inheritdoc />
    public string Description => $"the folder {folder}";

    /// <summary>Returns the path of a file of a scope, without an extension.</summary>
    public string PathOf(string scope) => Path.Combine(folder, $"gossip-data-{scope}");

    /// <summary>A document that is gone after the listing was replaced by one that the listing lacks.</summary>
    public async Task<List<(string Id, byte[] Content)>> ReadAsync(string scope, CancellationToken cancellationToken)
    {
        string prefix = $"{Path.GetFileName(PathOf(scope))}-";
        for (int repeats = 0; ; repeats++)
        {
            try
            {
                List<(string, byte[])> documents = [];
                List<UnauthorizedAccessException> refusals = [];
                foreach (FileInfo file in Directory.CreateDirectory(folder).EnumerateFiles($"{prefix}*{Extension}").Take(IDocumentStore.MaximumDocuments))
                {
                    // Opening a pipe, which has no length, or a link to one would block.
                    bool isPlain = file is { Length: > 0 and <= IDocumentStore.MaximumLength, LinkTarget: null };
                    documents.Add((file.Name[prefix.Length..^Extension.Length], isPlain ? await ReadAsync(file, refusals, cancellationToken) : []));
                }

                return refusals.Count > 0 && refusals.Count == documents.Count ? throw refusals[0] : documents;
            }
            catch (FileNotFoundException) when (repeats < MostRepeats)
            {
                continue;
            }
        }
    }

    /// <inheritdoc />
    public Task AddAsync(string scope, string id, byte[] content, CancellationToken cancellationToken)
    {
        string path = PathOf(scope, id), unfinished = $"{path}.new";
        try
        {
            using (var file = new FileStream(unfinished, FileMode.CreateNew, FileAccess.Write))
            {
                file.Write(content);
                file.Flush(flushToDisk: true);
            }

            File.Move(unfinished, path);
        }
        finally
        {
            File.Delete(unfinished);
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc />
    public Task RemoveAsync(string scope, string id, CancellationToken cancellationToken)
    {
        File.Delete(PathOf(scope, id));
        return Task.CompletedTask;
    }

    /// <summary>A file of another user counts as a document that does not open, so that the rest are still read.</summary>
    private static async Task<byte[]> ReadAsync(FileInfo file, List<UnauthorizedAccessException> refusals, CancellationToken cancellationToken)
    {
        try
        {
            return await File.ReadAllBytesAsync(file.FullName, cancellationToken);
        }
        catch (UnauthorizedAccessException refusal)
        {
            refusals.Add(refusal);
            return [];
        }
    }

    private string PathOf(string scope, string id) => $"{PathOf(scope)}-{id}{Extension}";
}
