using Gossip.Messaging.Snapshots;

namespace Gossip.Messaging.Tests.Snapshots;

/// <summary>The text of a note is a stored format: it makes a start wait for a snapshot that a network share lists late.</summary>
public sealed class StoredNoteTests
{
    [Test]
    public void The_note_that_version_0_6_leaves_beside_a_snapshot_announces_it()
    {
        string folder = Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Fixtures/note-1/saved");

        Assert.That(File.ReadAllText(Directory.GetFiles(folder, "*.note").Single()).Trim(), Is.EqualTo(SnapshotNotes.Saved));
    }
}
