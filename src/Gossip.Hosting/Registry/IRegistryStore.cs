using Gossip.Hosting.Storage;

namespace Gossip.Hosting.Registry;

/// <summary>Keeps the entries of one cluster. A call may block, and may ignore its token.</summary>
internal interface IRegistryStore
{
    /// <summary>The maximum number of rows that a read returns. A node takes no more seeds from its providers.</summary>
    const int MaximumRows = 1024;

    /// <summary>Where the entries are, for messages. Contains no secret.</summary>
    string Description { get; }

    /// <summary>The <see cref="Description"/> with all that the reads have told about the place, such as the schema.</summary>
    string Location => Description;

    /// <summary>Why other instances with the same settings may use another registry, with the cure; <see langword="null"/> if nothing suggests that.</summary>
    string? Doubt => null;

    /// <summary>The name that keeps the entries apart from those of other clusters.</summary>
    string Cluster { get; }

    /// <summary>The documents in the same place.</summary>
    IDocumentStore Documents { get; }

    /// <summary>Adds what the store knows about the failure of its latest call, which may still be under way.</summary>
    Exception Explain(Exception failure) => failure;

    /// <summary>Adds or renews an entry. Creates the folder or table if it is missing.</summary>
    Task WriteAsync(string id, RegistryEntry entry, CancellationToken cancellationToken);

    /// <summary>Returns the rows that were renewed last.</summary>
    Task<IReadOnlyList<RegistryRow>> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Deletes a row, if it exists.</summary>
    Task RemoveAsync(string id, CancellationToken cancellationToken);
}
