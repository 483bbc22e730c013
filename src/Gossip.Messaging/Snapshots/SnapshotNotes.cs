namespace Gossip.Messaging.Snapshots;

/// <summary>What the note beside a snapshot can say. A start that finds no snapshot logs it as the reason.</summary>
internal static class SnapshotNotes
{
    public const string Crashed =
        "All instances ended without saving: they crashed, were killed, or could not reach each other or the folder when they stopped.";

    public const string Killed =
        "All instances were stopping, and were killed before the save was finished. Give them more time to stop, or a faster folder.";

    public const string Left = "This instance left the saving to one that stopped later.";

    /// <summary>A start that reads this waits for the snapshot, which a network share may list late. So the text must not change.</summary>
    public const string Saved = "The entries were saved when all instances stopped, but the files of that save are not all there.";

    public static string Failed(string reason) => $"The save failed when all instances stopped: {reason}";
}
