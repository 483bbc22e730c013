namespace Gossip.Caching.Distributed.Migration;

/// <summary>A move cannot go on now, for a reason that the message explains in full.</summary>
internal sealed class MoveRefusedException(string? message) : InvalidOperationException(message);
