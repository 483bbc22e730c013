using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Store;

/// <summary>What an instance with a store tells the others. It travels as lines of text; later versions may add lines.</summary>
/// <param name="Id">Identifies its process.</param>
/// <param name="Role">The role of its store.</param>
/// <param name="Epoch">The epoch that it has last seen in the store.</param>
/// <param name="ServesMemory">Whether it keeps the entries where instances without a store do.</param>
/// <param name="Obstacle">Why it cannot move them there, or empty.</param>
internal sealed record InstanceStatus(Guid Id, CacheStoreRole Role, Guid Epoch, bool ServesMemory, string Obstacle)
{
    public static Request<string, string> RequestOf(Messenger messenger) => messenger.Request<string, string>("gossip: store of the cache", MessageScope.Application);

    /// <returns><see langword="null"/> if the text is none.</returns>
    public static InstanceStatus? Parse(string text) =>
        text.Split('\n') is [var id, var role, var epoch, var memory, var obstacle, ..] && Guid.TryParse(id, out Guid process)
        && Enum.TryParse(role, out CacheStoreRole parsed) && Guid.TryParse(epoch, out Guid seen)
        && bool.TryParse(memory, out bool servesMemory)
            ? new(process, parsed, seen, servesMemory, obstacle)
            : null;

    public string ToText() => $"{Id}\n{Role}\n{Epoch}\n{ServesMemory}\n{Obstacle.ReplaceLineEndings(" ")}";
}
