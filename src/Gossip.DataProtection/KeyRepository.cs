using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Gossip.DataProtection;

/// <summary>
/// The keys of this instance: those that the framework stores here, and those that arrive from other instances. What has arrived is in effect even
/// if the folder cannot take it.
/// </summary>
internal sealed class KeyRepository(KeyFolder folder, KeyLog log) : IDeletableXmlRepository
{
    private readonly Lock _gate = new();

    /// <summary>Elements that have arrived, and are not in the folder yet.</summary>
    private readonly List<KeyElement> _unstored = [];

    /// <summary>The subjects of all deletions, also of those that are not in the folder yet.</summary>
    private readonly HashSet<string> _deleted = [];

    /// <summary>What this instance has stored or received. The folder may have more, if another instance writes to it too.</summary>
    private KeySet _known = KeySet.Empty;
    private long _version;

    /// <summary>Raised after a change that was made on this instance.</summary>
    public event Action? Changed;

    /// <summary>Raised under the lock whenever the <see cref="Version"/> grows, also for changes of other instances.</summary>
    public event Action? Changing;

    /// <summary>Grows before each change. A reader that sees the new number waits for the change, because reading takes the lock.</summary>
    public long Version => Volatile.Read(ref _version);

    /// <inheritdoc />
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        lock (_gate)
        {
            List<XElement> elements = [.. folder.GetAllElements()];
            _deleted.UnionWith(folder.GetDeletions());
            elements.AddRange([.. _unstored.ExceptBy(elements.Select(xml => KeyElement.From(xml)?.Name), element => element.Name).Select(element => new XElement(element.Xml))]);
            elements.RemoveAll(IsDeleted);
            return elements;
        }
    }

    /// <inheritdoc />
    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var stored = KeyElement.From(element);
        lock (_gate)
        {
            if (stored is not null && stored.Name == stored.Subject && _deleted.Contains(stored.Subject))
            {
                throw new InvalidOperationException($"{stored.Name} was deleted on all instances, and cannot be stored again. Make a new one.");
            }

            BeginChange();
            folder.StoreElement(element, friendlyName);
            _known = stored is null ? _known : _known with { Elements = [.. _known.Elements, stored] };
        }

        Changed?.Invoke();
    }

    /// <inheritdoc />
    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        ArgumentNullException.ThrowIfNull(chooseElements);
        Choice[] choices = [.. GetAllElements().Select(xml => new Choice(xml))];
        chooseElements(choices); // code of the application, so outside the lock
        Choice[] chosen = [.. choices.Where(choice => choice.DeletionOrder is not null)];
        if (chosen is [])
        {
            return true;
        }

        // A key that stays keeps its revocation.
        HashSet<string?> staying = [.. choices.Except(chosen).Where(choice => choice.Shared is { IsKey: true }).Select(choice => choice.Shared?.Subject)];
        string[] subjects = [.. chosen.Select(choice => choice.Shared?.Subject).Except(staying).OfType<string>()];
        bool isComplete = !chosen.Any(choice => staying.Contains(choice.Shared?.Subject));
        lock (_gate)
        {
            BeginChange();
            _deleted.UnionWith(subjects);
            _known = _known with { Deleted = [.. _known.Deleted, .. subjects] };
            isComplete &= Save() && folder.Delete(xml => chosen.Any(choice => choice.Shared is null && XNode.DeepEquals(choice.Element, xml)));
        }

        Changed?.Invoke();
        return isComplete;
    }

    /// <summary>Reads the folder for the first time, and completes deletions that a crash has interrupted.</summary>
    /// <exception cref="InvalidOperationException">A file is damaged. The framework would reject every login.</exception>
    public void Open()
    {
        try
        {
            Merge(Read());
            log.Opened(folder.Directory.FullName);
        }
        catch (XmlException exception)
        {
            throw new InvalidOperationException(
                $"An .xml file in '{folder.Directory.FullName}' is damaged. Remove it: other instances send their copy. {exception.Message}", exception);
        }
    }

    /// <summary>Takes what is new in another folder of keys, which does not change.</summary>
    public void Import(KeyFolder other)
    {
        try
        {
            Merge(new KeySet([.. other.GetAllElements().Select(KeyElement.From).OfType<KeyElement>().DistinctBy(element => element.Name)], other.GetDeletions()));
        }
        catch (Exception exception) when (exception is XmlException or IOException or UnauthorizedAccessException)
        {
            log.NotImported(other.Directory.FullName, exception.Message);
        }
    }

    /// <summary>Returns what this instance shares.</summary>
    public KeySet Read()
    {
        lock (_gate)
        {
            return new KeySet([.. GetAllElements().Select(KeyElement.From).OfType<KeyElement>()], [.. _deleted]);
        }
    }

    /// <summary>Takes what is new in the keys of another instance.</summary>
    /// <returns>The number of keys, revocations and deletions that were new.</returns>
    public int Merge(KeySet other)
    {
        lock (_gate)
        {
            KeySet missing = other.Except(Read());
            KeySet unknown = other.Except(_known);
            int count = Math.Max(missing.Count, unknown.Count);
            if (count > 0)
            {
                BeginChange();
            }

            _deleted.UnionWith(missing.Deleted);
            _unstored.AddRange(missing.Elements);
            _known = new KeySet([.. _known.Elements, .. unknown.Elements], [.. _known.Deleted, .. unknown.Deleted]);
            Save();
            return count;
        }
    }

    private void BeginChange()
    {
        Interlocked.Increment(ref _version);
        Changing?.Invoke();
    }

    /// <summary>Brings the folder up to date. What fails is tried again with the next message.</summary>
    /// <returns>Whether it is.</returns>
    private bool Save()
    {
        // Keys wait for all revocations, so that a crash leaves no revoked key valid. Otherwise one failure does not hold up the rest.
        _unstored.RemoveAll(element => _deleted.Contains(element.Subject));
        _unstored.RemoveAll(element => !element.IsKey && Try(() => folder.StoreUnlessPresent(element)));
        if (_unstored.TrueForAll(element => element.IsKey))
        {
            _unstored.RemoveAll(element => Try(() => folder.StoreUnlessPresent(element)));
        }

        bool areDeleted = _deleted.Count == 0;
        if (!areDeleted)
        {
            Try(() => areDeleted = _deleted.Except(folder.GetDeletions()).ToList().FindAll(subject => !Try(() => folder.StoreDeletion(subject))) is [] && folder.Delete(IsDeleted));
        }

        return areDeleted && _unstored.Count == 0;
    }

    private bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.NotStored(folder.Directory.FullName, exception);
            return false;
        }
    }

    private bool IsDeleted(XElement xml) => KeyElement.From(xml) is { } element && _deleted.Contains(element.Subject);

    private sealed class Choice(XElement xml) : IDeletableElement
    {
        public XElement Element => xml;

        public KeyElement? Shared { get; } = KeyElement.From(xml);

        public int? DeletionOrder { get; set; }
    }
}
