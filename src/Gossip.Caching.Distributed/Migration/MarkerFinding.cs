using Gossip.Caching.Distributed.Store;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>What the <see cref="MoveMarker"/> in the store says about an instance's own <see cref="Stage"/>.</summary>
internal enum MarkerFinding
{
    /// <summary>The store has not answered lately.</summary>
    Unknown,

    Agrees,

    /// <summary>The entries are in memory, and the marker does not say so yet.</summary>
    Lacking,

    /// <summary>The marker says that the entries have left. This instance has seen them return, without the marker being changed.</summary>
    Leftover,

    /// <summary>A move has begun that this instance's side does not make, or has given up.</summary>
    OtherMove,

    /// <summary>The entries have left the store, and this instance has not heard of it.</summary>
    MissedMove,

    /// <summary>The entries have returned to the store, and this instance has not heard of it.</summary>
    MissedReturn,
}
