using System.Text.RegularExpressions;
using Gossip.Messaging.Snapshots;

namespace Gossip.Messaging.Tests.Snapshots;

/// <summary>Saving uses the maps, and not the other way round.</summary>
internal sealed class SavingLayerTests
{
    [Test]
    public void No_code_of_the_maps_names_a_type_of_saving()
    {
        IEnumerable<string> types = typeof(SnapshotRule).Assembly.GetTypes()
            .Where(type => type.Namespace == typeof(SnapshotRule).Namespace && !type.IsNested).Select(type => type.Name);
        var name = new Regex($@"\b({string.Join('|', types)}|Messaging\.Saving)\b");
        string[] code =
        [
            .. Directory.GetFiles(Path.Combine(Repository.Root, "src/Gossip.Messaging/Maps"), "*.cs").SelectMany(File.ReadLines)
                .Select(line => line.Split("//")[0]),
        ];

        Assert.That(code, Is.Not.Empty);
        Assert.That(code.Where(line => name.IsMatch(line)), Is.Empty);
    }
}
