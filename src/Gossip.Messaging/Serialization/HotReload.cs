using System.Reflection.Metadata;
using Gossip.Messaging.Serialization;

[assembly: MetadataUpdateHandler(typeof(HotReload))]

namespace Gossip.Messaging.Serialization;

/// <summary>Counts the edits that hot reload has applied to this process. The count is static, because the runtime's hook is.</summary>
internal static class HotReload
{
    private static int s_edits;

    public static int Edits => Volatile.Read(ref s_edits);

    /// <summary>
    /// Hot reload finds this method by its name, and calls it after each edit. The argument is of no use: it names an edited base class,
    /// but not the classes that derive from it.
    /// </summary>
    public static void UpdateApplication(Type[]? _) => Interlocked.Increment(ref s_edits);
}
