namespace Gossip.Messaging.Majority;

/// <summary>
/// A pause in which a new instance may have taken itself for the first. Only a peer from before the pause can rule that out: a stand-in
/// knows nothing of an earlier stand-in that has crashed, and neither does its snapshot.
/// </summary>
/// <param name="number">That of its gap.</param>
/// <param name="ticks">Its length.</param>
/// <param name="peers">The voters from before it.</param>
internal sealed class LongPause(int number, long ticks, Voter[] peers)
{
    public Gap Gap { get; } = new(
        number,
        $"It was paused for {ticks / TimeSpan.TicksPerSecond} s, in which another instance may have started and served without it.");

    public bool HasNoPeer => Array.TrueForAll(peers, peer => peer.HasEnded || peer.IsOut);

    public bool IsWitnessed(long now) => Array.Exists(peers, peer => peer.Supports(now) && peer.HasServedSincePause);
}
