using Gossip.Messaging.Maps;
using Gossip.Messaging.Silence;
using Gossip.Wire;

namespace Gossip.Messaging.Saving;

/// <summary>
/// Takes over the save that is in the folder: loads it if it is whole, and deletes it before the map is served, so that a crash brings no old entries back.
/// Says so if entries were lost. Calls block, and come one at a time.
/// </summary>
internal sealed class SaveLoader(MapReplica replica, SaveFolder folder, SaveLog log)
{
    private const string Crashed = "All instances ended without saving: they crashed, were killed, or could not reach each other or the folder when they stopped.";

    /// <summary>The time and the length of each snapshot that has been loaded.</summary>
    private readonly Dictionary<string, (DateTime Written, long Length)> _loaded = [];

    /// <summary>Whether the entries of the last run were loaded, or their loss is logged.</summary>
    private bool _isExplained;
    private bool _wasWithdrawn;
    private long? _failingSince;
    private string? _failure;

    /// <summary>Loads what is whole, and leaves it in the folder.</summary>
    /// <returns>Whether the folder could be read.</returns>
    public bool TryLoad()
    {
        _failure = folder.Sources.Select(path => log.Try(() => Load(path))).Max(StringComparer.Ordinal);
        _failingSince = _failure is null ? null : _failingSince ?? replica.Clock.Age;
        return _failure is null;
    }

    /// <summary>Looks into the folder, for an instance that is sure.</summary>
    public void Look()
    {
        long began = replica.Clock.Age;
        (bool isNew, bool hasWitness, bool mustLook, ulong journal) = replica.Saving(state => (state.IsNew, state.HasWitness, state.MustLook, state.Journal));
        string? obstacle = null;
        if (journal == 0 || !SaveFolder.GroupOf(folder.Snapshot).Contains(journal))
        {
            // Unless another instance has the entries, a file that cannot be read is worth waiting for.
            if (!TryLoad() && isNew && !hasWitness && began - _failingSince < Contact.Patience)
            {
                return;
            }

            if (isNew && !hasWitness)
            {
                log.Try(ReportLoss);
            }

            if (journal == 0)
            {
                log.Try(() => folder.WriteNote(replica.Count > 0 ? Crashed : null));
            }

            obstacle = replica.Saving(state => state.TryTakeOver()) ? log.Try(() => Clear(evenWithoutSnapshot: journal == 0 && mustLook)) : null;
        }

        // While this instance has been sure, no other can have saved without it.
        replica.ChangeSaving(state => state.Looked(began, !hasWitness && (state.MustLook || state.Obstacle is not null) ? obstacle : null));
    }

    /// <summary>Deletes the save, and one that is under way.</summary>
    public void Clear(bool evenWithoutSnapshot)
    {
        if (evenWithoutSnapshot || folder.Sources.Any(SaveFolder.Exists))
        {
            // The snapshot goes first, or an instance that starts would take it for withdrawn.
            Array.ForEach(folder.Sources, SaveFolder.Delete);
            Array.ForEach(folder.FindLeftOvers(), path => log.Try(() => SaveFolder.Delete(path)));
        }
    }

    private void Load(string path)
    {
        try
        {
            if (SaveFolder.Exists(path))
            {
                using FileStream file = SaveFolder.Open(path);
                Load(path, file);
            }
        }
        catch (FileNotFoundException)
        {
            _wasWithdrawn = SaveFolder.Exists(path); // otherwise another instance has just taken it over
        }
        catch (Exception exception) when (exception is WireException or InvalidDataException)
        {
            SetAside(path, exception.Message);
        }
    }

    private void Load(string path, FileStream file)
    {
        ulong[] group = SaveFolder.ReadGroup(file);
        (DateTime, long) version = (File.GetLastWriteTimeUtc(file.SafeFileHandle), file.Length);
        if (group is [] && !replica.Saving(state => state.MustLook))
        {
            return; // an earlier release also saves while others serve
        }

        MapImage? image = null;
        if (_loaded.GetValueOrDefault(path) != version && folder.HasAll(group))
        {
            byte[] bytes = new byte[file.Length - file.Position];
            file.ReadExactly(bytes);
            image = folder.FormatOf(path, group).Read(bytes);
        }

        // Journals grow for as long as their instances run, so they are read each time.
        MapChanges changes = [];
        Array.ForEach(group, id => Journal.Read(folder.JournalOf(id), replica.Clock, replica.Options.FileKeyring, changes));
        replica.Load(image, changes);
        if (image is not null)
        {
            (_loaded[path], _isExplained) = (version, true);
        }

        if (image?.Entries.Count > 0)
        {
            log.Loaded(replica.Name, replica.Count, path);
        }
    }

    private void SetAside(string path, string reason)
    {
        log.Maps.FileNotRead(replica.Name, MapFile.SetAside(path, reason, isEncrypted: replica.Options.FileKeyring is not null));
        _isExplained = true;
    }

    private void ReportLoss()
    {
        foreach (string unread in folder.Sources.Where(path => _failure is not null && SaveFolder.Exists(path)))
        {
            SetAside(unread, _failure!);
        }

        if (!_isExplained && replica.Hash == 0 && folder.ReadNote() is var note && (note is not null || _wasWithdrawn))
        {
            _isExplained = true;
            log.Lost(replica.Name, folder.Directory, $"{(note is "" ? Crashed : note)}{(_wasWithdrawn ? " The file that is there lacks a journal, so it may lack writes." : "")}".Trim());
        }
    }
}
