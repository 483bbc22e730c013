using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Decides when a copy of a map may be read, and when a write returns. This class is the eventual map, for which both are always true.
/// A map with confirmed writes has a subclass. The map calls the methods under its lock, and reads the properties from any thread.
/// </summary>
internal class MapConsistency(MapParts parts)
{
    /// <summary>Is told which writes this copy has had.</summary>
    public virtual MapCoverage Coverage => MapCoverage.None;

    /// <summary>Why the application cannot use this copy, if it cannot.</summary>
    public virtual Obstacle? Obstacle => null;

    /// <summary>The same, once the wait has lasted long enough to report it.</summary>
    public virtual Obstacle? LastingObstacle => null;

    /// <summary>Whether this copy waits only for the registry, which may take for ever.</summary>
    public virtual bool AwaitsRegistry => false;

    /// <inheritdoc cref="MapStatistics.SaveWarning"/>
    public virtual string? Warning => null;

    /// <summary>The bytes at which the map is full.</summary>
    public virtual long? Capacity => parts.Map.Options.MaximumMemory;

    /// <inheritdoc cref="ReplicatedMap{T}.StartedEmpty"/>
    public virtual bool? StartedEmpty => null;

    /// <summary>Whether the next write will have to wait, and no other does. Only under the lock.</summary>
    public virtual bool WouldWaitAlone => false;

    /// <summary>Returns whether this copy may lack a write that has returned, at a <see cref="MapClock.Age"/>. Needs no lock.</summary>
    public virtual bool IsBehindAt(long age) => false;

    /// <summary>Returns what completes when the latest write may return; <see langword="null"/> if it may now.</summary>
    public virtual TaskCompletionSource? AwaitWrite() => null;

    /// <summary>The map has read its file, and is about to ask the members for their copies. Comes without the lock.</summary>
    public virtual void Open()
    {
    }

    /// <summary>The first load is over.</summary>
    public virtual void TakePart()
    {
    }

    /// <summary>The map has asked a member for its copy.</summary>
    public virtual void Asked(Connection connection)
    {
    }

    public virtual void Lost(Connection connection)
    {
    }

    /// <summary>Takes a message that is not about entries. The eventual map says that it confirms nothing, and ignores the rest.</summary>
    /// <exception cref="WireException">The message is unknown or malformed.</exception>
    public virtual void Receive(Connection connection, MapMessage message, ref MapReader reader)
    {
        switch (message)
        {
            case MapMessage.Question:
                parts.Map.Send(connection, MapWriter.Start(MapMessage.Absent, parts.Map.Name).Written);
                break;
            case MapMessage.Coverage:
                parts.Links.Require(connection);
                break;
            case MapMessage.Partners or MapMessage.Absent or MapMessage.Closed or MapMessage.Saving:
                break;
            default:
                throw new WireException($"A message about a map has the unknown type {(byte)message}.");
        }
    }

    /// <inheritdoc cref="MapEntries.Adding"/>
    public virtual void Adding(MapLink link, MapEntry entry)
    {
    }

    /// <summary>This copy has discarded a version that it had written.</summary>
    public virtual void DiscardedOwnWrite()
    {
    }

    /// <summary>Called every few seconds.</summary>
    public virtual void Maintain()
    {
    }

    /// <summary>Keeps the map within its memory. Comes after each change, before that is sent.</summary>
    public virtual void MakeRoom() => parts.Lifetimes.Evict();

    /// <summary>Follows a change, after the links have sent what they may.</summary>
    public virtual void Follow()
    {
    }

    /// <summary>The map accepts no more writes.</summary>
    public virtual void Close()
    {
    }

    /// <summary>The messenger has stopped.</summary>
    public virtual void End()
    {
    }
}

/// <summary>What a <see cref="MapConsistency"/> works with. Guarded by <see cref="MapReplica"/>.</summary>
internal sealed record MapParts(MapState Map, MapLinks Links, MapLoading Loading, MapLifetimes Lifetimes, MapDifferences Differences);
