using System.Diagnostics;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>
/// Changes the key folder in a safe order. It runs only on the <see cref="FolderWorker"/>. Each method returns its first failure, or
/// <see langword="null"/>.
/// </summary>
internal sealed class FolderWriter(KeyFolder folder, FolderWorker worker, KeyLog log)
{
    /// <summary>A refused element is not written again, so only a trial shows when the folder takes writes again.</summary>
    private bool _needsTrial;

    /// <summary>Why the latest write was given up, until a write has succeeded in time. Any thread can set it.</summary>
    private IOException? _givenUp;

    /// <summary>Notes that a caller has stopped waiting for a write.</summary>
    public void NoteGivenUp(IOException reason) => Volatile.Write(ref _givenUp, reason);

    /// <summary>Ends a check. After a write was given up, the folder works only when a check with a trial write is quick enough.</summary>
    public Exception? RetestAfterGivingUp()
    {
        if (Volatile.Read(ref _givenUp) is not { } reason)
        {
            return null;
        }

        // A check that is already too slow would only become slower.
        Exception? failure = worker.IsTooSlow ? reason : Try(folder.WriteTrialFile);
        if (failure is not null || worker.IsTooSlow)
        {
            return failure ?? reason;
        }

        Interlocked.CompareExchange(ref _givenUp, null, reason);
        return null;
    }

    /// <summary>
    /// Keys wait for all deletions and revocations, so that a crash leaves no such key valid. Otherwise no failure holds up the rest.
    /// </summary>
    public Exception? WriteBack(KeySet known, FolderContent content)
    {
        Debug.Assert(content.Keys.Except(known).Count == 0, "What the folder has was learned first.");
        KeySet missing = known.Except(content.Keys);
        Exception? deletionFailure = TryEach(missing.Deleted, folder.StoreDeletion);
        Exception? revocationFailure = TryEach(missing.Elements.Where(element => !element.IsKey), StoreMissing);
        Exception? storeFailure = deletionFailure ?? revocationFailure
            ?? TryEach(missing.Elements.Where(element => element.IsKey), StoreMissing);
        Exception? removalFailure = deletionFailure ?? Try(() => folder.Delete(content.Files.Where(IsDeleted), worker.NoteProgress));
        return storeFailure ?? removalFailure ?? Try(() => folder.DeleteNeedlessCopies(content, worker.NoteProgress))
            ?? Try(RunTrialIfNeeded);

        void StoreMissing(KeyElement element) => folder.StoreMissing(element, content);

        bool IsDeleted(KeyFile file) => file.Shared is { } element && known.Deleted.Contains(element.Subject);
    }

    /// <summary>Stores an element that was made on this instance.</summary>
    public Exception? Store(XElement xml, string friendlyName, FolderContent? content)
    {
        Exception? failure = Try(() =>
        {
            if (content is not null && KeyElement.From(xml) is { } element && folder.IsBlocked(element, content))
            {
                folder.StoreMissing(element, content);
            }
            else
            {
                folder.StoreElement(xml, friendlyName);
            }
        });
        _needsTrial = failure is not null;
        return failure;
    }

    /// <summary>Deletes elements that are neither keys nor revocations.</summary>
    public Exception? DeleteOthers(XElement[] chosen, FolderContent content)
    {
        IEnumerable<KeyFile> files = content.Files.Where(file => chosen.Any(xml => XNode.DeepEquals(xml, file.Xml)));
        Exception? failure = Try(() => folder.Delete(files, worker.NoteProgress));
        if (failure is not null)
        {
            log.NotStored(folder.Directory.FullName, failure);
        }

        return failure;
    }

    private void RunTrialIfNeeded()
    {
        if (_needsTrial)
        {
            folder.WriteTrialFile();
            _needsTrial = false;
        }
    }

    private Exception? TryEach<T>(IEnumerable<T> items, Action<T> change)
    {
        Exception? first = null;
        foreach (T item in items)
        {
            Exception? failure = Try(() => change(item));
            first ??= failure;
        }

        return first;
    }

    private Exception? Try(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception exception)
        {
            return exception;
        }
        finally
        {
            worker.NoteProgress();
        }
    }
}
