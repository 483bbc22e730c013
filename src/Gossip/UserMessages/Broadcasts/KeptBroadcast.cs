using System.Net;
using Gossip.Dissemination;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>A broadcast that this node sends, or keeps for repair. Guarded by <see cref="Outbox.Gate"/>.</summary>
internal sealed class KeptBroadcast(byte[] message, ulong number)
{
    /// <summary>About what this object and the header of its array take, in bytes.</summary>
    private const int Overhead = 160;

    /// <summary>0 for a broadcast of a memberlist peer, which can only be gossiped.</summary>
    public ulong Number => number;

    /// <summary>The encoded broadcast; <see langword="null"/> once it is withdrawn, dropped or no longer kept.</summary>
    public byte[]? Message { get; set; } = message;

    /// <summary>What it counts against the memory for repair, in bytes.</summary>
    public int Size { get; } = SizeOf(message);

    /// <summary>Stands for its key, if it has one.</summary>
    public ulong? Series { get; init; }

    /// <summary>Where a relayed broadcast came from; <see langword="null"/> for this node's own.</summary>
    public IPEndPoint? Source { get; init; }

    public TaskCompletionSource<BroadcastOutcome>? Ended { get; set; }

    public BroadcastOutcome Outcome { get; set; } = BroadcastOutcome.Sent;

    public TimeSpan Added { get; set; }

    /// <summary>When its push ended. The time for repair counts from then.</summary>
    public TimeSpan? KeptSince { get; set; }

    /// <summary>Its place in the <see cref="BroadcastHistory"/>.</summary>
    public long Position { get; set; }

    /// <summary>The size of all earlier broadcasts of that history, in bytes.</summary>
    public long Offset { get; set; }

    /// <summary>Whether it was replaced or pruned, so that no member misses it.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>Whether a member has confirmed it.</summary>
    public bool IsConfirmed { get; set; }

    /// <summary>The index of the first newer broadcast in the <see cref="ReplacementLog"/>.</summary>
    public long FirstReplacer { get; set; }

    /// <summary>The index of the first one there that may replace it.</summary>
    public long NextReplacer { get; set; }

    public bool AwaitsComparison { get; set; }

    /// <summary>Its place among the broadcasts that wait for confirmations, while it does.</summary>
    public LinkedListNode<KeptBroadcast>? Pushing { get; set; }

    /// <summary>Its entry in the queue of random gossip, while it has one.</summary>
    public Broadcast? Gossiping { get; set; }

    /// <summary>Its place in the queue that the application sees, while it is pushed or gossiped.</summary>
    public LinkedListNode<KeptBroadcast>? Queued { get; set; }

    public static int SizeOf(byte[] message) => Overhead + message.Length;
}
