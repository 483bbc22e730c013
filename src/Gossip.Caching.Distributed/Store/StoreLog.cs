using Gossip.Transports;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Distributed.Store;

/// <summary>The log messages of the cache, with stable event ids.</summary>
internal sealed partial class StoreLog(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateGuardedLogger("Gossip.Caching.Distributed");

    [LoggerMessage(1, LogLevel.Error, "The backing store of the distributed cache does not answer. Writes fail, and so do reads that memory cannot answer. {Reason}")]
    public partial void Failed(string reason);

    [LoggerMessage(2, LogLevel.Information, "The backing store of the distributed cache answers again.")]
    public partial void Recovered();

    [LoggerMessage(
        3,
        LogLevel.Warning,
        "An entry in the store differs from its copy in memory, so all copies are compared before they answer again. If programs without Gossip write to the "
        + "store, set Gossip:DistributedCache:Store to Shared.")]
    public partial void Differs();

    [LoggerMessage(4, LogLevel.Information, "All reads go to the store: {Reason}")]
    public partial void MemoryOff(string reason);

    [LoggerMessage(5, LogLevel.Information, "Moved {Count} entries of the distributed cache to {Place}.")]
    public partial void Moved(int count, string place);

    [LoggerMessage(6, LogLevel.Error, "The entries of the distributed cache cannot be moved. {Reason}")]
    public partial void NotMoved(string reason, Exception? exception);

    [LoggerMessage(7, LogLevel.Error, "{Count} entries of the distributed cache are lost: the store refuses them, or their keys have more than 512 bytes.")]
    public partial void LeftOut(int count);

    [LoggerMessage(8, LogLevel.Warning, "This instance has no store, and waits until the others have moved the entries out of theirs. {Reason}")]
    public partial void WaitsForMove(string reason);

    [LoggerMessage(9, LogLevel.Warning, "{Count} entries are no longer renewed in the store, which works but keeps refusing them. Their reads go to the store. {Reason}")]
    public partial void RenewalsDropped(long count, string reason);

    [LoggerMessage(
        10,
        LogLevel.Information,
        "The store keeps its entries, because Gossip:DistributedCache:OwnsStore is not set. Its key '{Mark}' marks them as out of date. A release without Gossip "
        + "would use them again, also those that were removed since.")]
    public partial void NotCleared(string mark);

    [LoggerMessage(
        11,
        LogLevel.Error,
        "{Count} entries were not copied: the store still has them, but ListStore says that they have expired. Take their expiry from the store's time to live, "
        + "as \"Leaving Redis, and returning\" in the manual does.")]
    public partial void ListedAsExpired(int count);

    [LoggerMessage(
        EventId = 12,
        Message =
        "The entries of the distributed cache, such as sessions, were lost, unless an instance has them that is paused, is cut off, or has "
        + "another folder: no folder of this instance has them. Set Gossip:DistributedCache:Folder to a lasting folder, "
        + "or give the cache a backing store. If you had set it, check that it is the same folder, and mounted.")]
    public partial void Lost(LogLevel level);

    [LoggerMessage(13, LogLevel.Warning, "A loss of the distributed cache's entries may not be reported at the next start, because {Registry} has failed. {Reason}")]
    public partial void LossNotRecorded(string registry, string reason);

    [LoggerMessage(
        14,
        LogLevel.Error,
        "The distributed cache starts empty. Its entries, such as sessions, are still in the store, because all instances with the "
        + "store had stopped, or were out of reach, before they had moved them. "
        + "To keep them, go back, and leave the store by a rolling deployment. "
        + "See \"Leaving Redis, and returning\" in the manual.")]
    public partial void LeftBehind();

    [LoggerMessage(
        15,
        LogLevel.Warning,
        "The entries in the snapshot of the last shutdown replace those in the store. If a release without Gossip has used the store since, its changes to "
        + "them, such as logouts, are undone.")]
    public partial void SaveReplacesStore();

    [LoggerMessage(
        19,
        LogLevel.Error,
        "The entries that were saved at the last stop, such as sessions, are discarded. Gossip:DistributedCache:Store is Shared, so a release without Gossip may "
        + "have changed them in the store since. To take entries along to a store, use a rolling deployment, or start with Behind. "
        + "See \"Leaving Redis, and returning\" in the manual.")]
    public partial void SaveDiscarded();

    [LoggerMessage(20, LogLevel.Error, "The entries in '{Path}', such as sessions, are not loaded, because Gossip:DistributedCache:Folder is set. {Cure}")]
    public partial void SaveNotUsed(string path, string cure);

    [LoggerMessage(
        21,
        LogLevel.Error,
        "An instance has brought entries, such as sessions, but the store is already in use. They are discarded, because they could undo "
        + "logouts. They are from a snapshot, or from an instance without the store that has ended. If that one has removed entries, the "
        + "store still has them. "
        + "To take entries along to a store, use a rolling deployment, or one folder for all instances. "
        + "See \"Leaving Redis, and returning\" in the manual.")]
    public partial void SaveCameLate();

    [LoggerMessage(
        22,
        LogLevel.Error,
        "{Count} entries of the distributed cache, such as sessions, are removed. {Member} has no store, and wrote or removed them "
        + "while it was out of touch with the instances that have one, so it is not known which value is the latest. "
        + "Use a registry when you remove or add the store.")]
    public partial void LoneWritesLost(int count, string member);

    [LoggerMessage(
        23,
        LogLevel.Error,
        "An instance without the store has served while it was out of touch with those that have one, and not all keys that it has changed "
        + "are known. The store's values replace those changes, which can undo logouts. {Reason}")]
    public partial void LoneWritesUnknown(string reason);

    [LoggerMessage(
        24,
        LogLevel.Warning,
        "This instance cannot tell where the entries of the distributed cache are, so calls to the cache wait, and then throw. {Reason}")]
    public partial void PlaceInDoubt(string reason);

    [LoggerMessage(25, LogLevel.Warning, "The entries of the distributed cache do not return to the store yet. {Reason}")]
    public partial void ReturnDelayed(string reason);

    [LoggerMessage(
        26,
        LogLevel.Warning,
        "This instance has no store, and has changed entries of the distributed cache while it was out of touch with the instances that "
        + "have one. They have not checked these changes in time, and it serves again. Until they do, a read can return the store's "
        + "older value, which can undo a logout. Check that the store answers, and that those instances run this version of Gossip.")]
    public partial void LoneWritesUnchecked();

    [LoggerMessage(
        27,
        LogLevel.Error,
        "The backing store of the distributed cache takes no writes, so writes to the cache fail. Check whether it is full or read-only. "
        + "{Reason}")]
    public partial void RefusesWrites(string reason);

    [LoggerMessage(
        28,
        LogLevel.Warning,
        "The backing store of the distributed cache no longer had the key '{Key}', so it may have lost its entries, such as sessions. "
        + "Check that it keeps its data when it restarts, and that it evicts nothing.")]
    public partial void Emptied(string key);

    [LoggerMessage(
        29,
        LogLevel.Warning,
        "The store has lost the record that the entries of the distributed cache have left it, so it may have old entries again. "
        + "They are marked as out of date. To return to the store, give the application a fresh prefix or table.")]
    public partial void MarkerLost();
}
