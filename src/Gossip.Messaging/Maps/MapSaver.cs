using System.Diagnostics.CodeAnalysis;
using Gossip.Supervision;

namespace Gossip.Messaging.Maps;

/// <summary>Loads and saves a map that has a file for itself, and reports what fails. Calls block, and come one at a time.</summary>
internal sealed class MapSaver(MapReplica replica, MapFile file, MapDiagnostics diagnostics)
{
    private readonly FileWork _work = diagnostics.Files.Add(ConditionKind.MapFile, replica.Name, file.FullName);

    /// <summary>Whether the file could not be read. It may be good, so it must not be overwritten.</summary>
    private bool _isUnread;

    /// <summary>Reads the file for the first time.</summary>
    [SuppressMessage("Design", "CA1031", Justification = "Whatever is wrong with a file, the map starts.")]
    public void Open()
    {
        try
        {
            Load();
        }
        catch (Exception exception)
        {
            _isUnread = true;
            diagnostics.FileNotRead(
                replica.Name, $"{exception.Message} The map is not saved until the file has been read, which is tried again.");
        }
    }

    /// <param name="isLast">Whether the messenger ends.</param>
    /// <param name="isClosed">Whether the map has been closed.</param>
    public void Save(bool isLast, bool isClosed) => _work.Run(() => TrySave(isLast, isClosed));

    /// <returns>Why it has failed, if it has.</returns>
    [SuppressMessage("Design", "CA1031", Justification = "One file that cannot be written costs only itself.")]
    private string? TrySave(bool isLast, bool isClosed)
    {
        try
        {
            if (_isUnread)
            {
                Load();
                _isUnread = false;
            }

            if (replica.Options.SaveOnlyAtStop)
            {
                TakeOver(isClosed);
            }

            if (!replica.Options.SaveOnlyAtStop || isLast)
            {
                file.Write(replica);
            }

            return null;
        }
        catch (Exception exception)
        {
            diagnostics.FileNotWritten(replica.Name, exception.Message);
            return exception.Message;
        }
    }

    private void Load()
    {
        try
        {
            if (file.Read() is { } image)
            {
                replica.Load(image);
            }
        }
        catch (InvalidDataException exception)
        {
            diagnostics.FileNotRead(replica.Name, exception.Message);
        }
    }

    private void TakeOver(bool isClosed)
    {
        try
        {
            file.TakeOver(replica, isClosed);
        }
        catch (InvalidDataException exception)
        {
            diagnostics.FileNotRead(replica.Name, exception.Message);
        }
    }
}
