using Gossip.Pings;

namespace Gossip.UserMessages.Direct;

/// <summary>What is known of a destination before a message is sent. The member may have ended or moved when its connection ends.</summary>
/// <param name="Address">The destination.</param>
/// <param name="Instance">Its instance number; <see cref="Instances.None"/> without a key, and for another implementation.</param>
/// <param name="Member">Without a key, the run that is listed there, if it is known to use this library.</param>
internal readonly record struct Receiver(NodeAddress Address, ulong Instance, Member? Member = null);
