using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Snapshots;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Tests.Snapshots;

public sealed class DeferredLoggerTests
{
    [Test]
    public void No_logger_is_called_under_the_lock_of_the_map()
    {
        using var log = new RecordedLog();
        var clock = new MapClock(TimeProvider.System, TimeProvider.System);
        var map = new MapState("map", Self: 1, clock, Diagnostics: null!, new ReplicatedMapOptions()) { IsLocked = () => true };
        var logger = new DeferredLogger(log, map);

        logger.Log(LogLevel.Error, 232, "under the lock", exception: null, (text, _) => text);
        Assert.That(log.Lines, Is.Empty);

        map.IsLocked = () => false;
        logger.Flush();
        logger.Log(LogLevel.Error, 232, "without it", exception: null, (text, _) => text);
        Assert.That(log.Lines, Is.EqualTo(["under the lock", "without it"]));
    }
}
