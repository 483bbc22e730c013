namespace Gossip.Hosting.Storage;

/// <summary>Keeps small documents beside the entries of a registry. A document never changes. A call may block, and may ignore its token.</summary>
internal interface IDocumentStore
{
    /// <summary>The maximum number of documents that a read returns.</summary>
    const int MaximumDocuments = 256;

    /// <summary>In bytes. A longer document is read as empty.</summary>
    const int MaximumLength = 4 << 20;

    /// <summary>Where the documents are, for messages. Contains no secret.</summary>
    string Description { get; }

    /// <summary>Returns the documents of a scope. Both a scope and an id are 32 hexadecimal digits.</summary>
    Task<List<(string Id, byte[] Content)>> ReadAsync(string scope, CancellationToken cancellationToken);

    /// <summary>Adds a whole document, or nothing.</summary>
    Task AddAsync(string scope, string id, byte[] content, CancellationToken cancellationToken);

    /// <summary>Deletes a document, if it exists.</summary>
    Task RemoveAsync(string scope, string id, CancellationToken cancellationToken);

    /// <summary>Returns the command with which an operator deletes a document, if there is one.</summary>
    string? FindDeleteCommand(string scope, string id) => null;

    /// <summary>Makes all that was read survive a power failure. A folder shows a document before its writer has flushed it.</summary>
    Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
