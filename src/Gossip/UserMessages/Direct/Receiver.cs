using Gossip.Pings;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// What is known about the destination of a reliable message, captured before it is sent. It decides the message's format, and what a
/// missing receipt means. By the time the connection ends, the member may have stopped or moved.
/// </summary>
/// <param name="Address">The destination.</param>
/// <param name="Instance">The id of its process; <see cref="Instances.None"/> without encryption, and for another implementation.</param>
/// <param name="Member">Without encryption, the member that is listed at that address, if it is known to use this library.</param>
internal readonly record struct Receiver(NodeAddress Address, ulong Instance, Member? Member = null);
