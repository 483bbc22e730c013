using System.Xml;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>What one reading of a <see cref="KeyFolder"/> has found.</summary>
/// <param name="Files">The <c>.xml</c> files that could be read.</param>
/// <param name="Unreadable">The others.</param>
/// <param name="Deletions">The subjects of the deletions.</param>
internal sealed record FolderContent(
    IReadOnlyList<KeyFile> Files, IReadOnlyList<UnreadableFile> Unreadable, IReadOnlyList<string> Deletions)
{
    /// <summary>The keys, revocations and deletions, each once.</summary>
    public KeySet Keys => new([.. Files.Select(file => file.Shared).OfType<KeyElement>().DistinctBy(element => element.Name)], Deletions);

    /// <summary>The elements that are neither keys nor revocations. They belong to this folder alone.</summary>
    public IEnumerable<XElement> Others => Files.Where(file => file.Shared is null).Select(file => file.Xml);

    /// <summary>Counts the keys, revocations and deletions whose files have vanished, although no deletion is recorded for them.</summary>
    public int CountLostSince(FolderContent earlier)
    {
        KeyFile[] undamaged = [.. earlier.Files.ExceptBy(Unreadable.Select(file => file.Path), file => file.Path)];
        return (earlier with { Files = undamaged }).Keys.Except(Keys).Count;
    }
}

/// <summary>A file that could be read.</summary>
/// <param name="Path">Its full path.</param>
/// <param name="Xml">Its element.</param>
/// <param name="Shared">The same, if it is a key or a revocation.</param>
internal sealed record KeyFile(string Path, XElement Xml, KeyElement? Shared);

/// <summary>A file that is malformed, or cannot be opened.</summary>
/// <param name="Path">Its full path.</param>
/// <param name="Cause">What reading it has thrown.</param>
internal sealed record UnreadableFile(string Path, Exception Cause)
{
    /// <summary>Sentences with the file's name and the fix. They leave out the parser's message, which can quote a key.</summary>
    public string Description => Cause switch
    {
        XmlException => $"The file '{Path}' is damaged. Replace it with a good copy, or remove it. "
            + "Running instances still have the keys and revocations that they knew.",
        UnauthorizedAccessException => $"The file '{Path}' cannot be opened. Let the user '{Environment.UserName}' read it, with chown or "
            + $"icacls, or with fsGroup in Kubernetes. {Cause.Message}",
        _ => $"The file '{Path}' cannot be opened. Stop the program that locks it, or repair the disk or the link. {Cause.Message}",
    };
}
