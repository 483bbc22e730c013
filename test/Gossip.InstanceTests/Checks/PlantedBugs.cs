using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// The bugs that tests plant in a folder. With "wipe" a start finds no save, and with "restore" it finds the first that there was.
/// </summary>
internal sealed class PlantedBugs(Site site)
{
    private KeyValuePair<string, StoredFile>[] _first = [];

    /// <summary>Called before each start.</summary>
    public void ChangeFolder(Machine machine)
    {
        Dictionary<string, StoredFile> files = machine.Folder.Files;
        KeyValuePair<string, StoredFile>[] save = [.. files.Where(file => Path.GetExtension(file.Key) is ".map" or ".journal")];
        if (site.Bug == "restore" && _first.Length == 0)
        {
            _first = save;
        }

        Array.ForEach(save, file => files.Remove(file.Key));
        Array.ForEach(_first, file => files[file.Key] = file.Value);
    }
}
