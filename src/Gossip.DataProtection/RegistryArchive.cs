using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using System.Text;
using System.Xml;
using Gossip.Hosting;

namespace Gossip.DataProtection;

/// <summary>
/// Keeps all keys in one document of the registry. An instance adds a document with everything that it has read, and only then removes those that it has
/// read. So instances need no lock, and a document that does not open stays as it is.
/// </summary>
internal sealed class RegistryArchive(RegistryStorage storage, KeyLog log) : IKeyArchive
{
    /// <summary>The documents that were opened or written last. After a rotation they may no longer open.</summary>
    private HashSet<string>? _known;
    private byte[] _primary = [];

    /// <inheritdoc />
    public string Description => storage.Description;

    /// <summary>The key of the cluster has changed.</summary>
    public bool IsDue => !Primary.SequenceEqual(_primary);

    private byte[] Primary => SHA256.HashData(storage.Keyring.GetPrimaryKey());

    /// <inheritdoc />
    public async Task CompareAsync(Func<KeySet, KeySet> merge, CancellationToken cancellationToken)
    {
        byte[] primary = Primary;
        IReadOnlyList<RegistryDocument> documents = await storage.ReadAsync(cancellationToken).ConfigureAwait(false);
        List<(RegistryDocument Document, KeySet Keys)> read = [];
        foreach (RegistryDocument document in documents)
        {
            if ((Open(document) ?? (_known?.Contains(document.Id) == true ? KeySet.Empty : null)) is { } keys)
            {
                read.Add((document, keys));
            }
        }

        KeySet all = merge(new KeySet(
            [.. read.SelectMany(each => each.Keys.Elements).DistinctBy(element => element.Name)], [.. read.SelectMany(each => each.Keys.Deleted).Distinct()]));
        _known = [.. read.Select(each => each.Document.Id)];
        if (all.Count > 0 && !(read is [var only] && only.Document.HasPrimaryKey && all.Except(only.Keys).Count == 0))
        {
            _known.Add(await storage.AddAsync(Encoding.UTF8.GetBytes(new KeyMessage(Application: null, all).ToText()), cancellationToken).ConfigureAwait(false));
            await RemoveAsync(read.Select(each => each.Document), cancellationToken).ConfigureAwait(false);
        }

        _primary = primary;
    }

    /// <summary>A document that cannot be removed fails the comparison only after the others are gone. Otherwise each try would leave one more.</summary>
    private async Task RemoveAsync(IEnumerable<RegistryDocument> documents, CancellationToken cancellationToken)
    {
        ExceptionDispatchInfo? first = null;
        foreach (RegistryDocument document in documents)
        {
            try
            {
                await storage.RemoveAsync(document, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is not (TimeoutException or OperationCanceledException))
            {
                first ??= ExceptionDispatchInfo.Capture(exception);
            }
        }

        first?.Throw();
    }

    /// <summary>A fault is logged at the start. Later, another instance may just be ahead in a rotation.</summary>
    private KeySet? Open(RegistryDocument document)
    {
        string? fault = document.Fault;
        try
        {
            if (fault is null)
            {
                return KeyMessage.Parse(Encoding.UTF8.GetString(document.Content.Span)).Keys;
            }
        }
        catch (XmlException)
        {
            fault = "it is of a later version of Gossip.";
        }

        if (_known is null)
        {
            log.NotOpened(document.Id, Description, fault);
        }

        return null;
    }
}
