namespace Gossip;

/// <summary>
/// Application state that is exchanged with every push/pull: each of the two nodes sends its own state and receives the other's. Nodes
/// exchange state now and then (<see cref="GossipOptions.PushPullInterval"/>), and when one joins through the other, so in the end every
/// node has merged the state of all others.
/// </summary>
/// <remarks>
/// Both methods may be called concurrently, from any thread, and may use the <see cref="Cluster"/>. An exception is logged, and members are
/// exchanged nevertheless. Both methods must honour their token. It is cancelled when the node shuts down, and after
/// <see cref="GossipOptions.StreamTimeout"/>, or after half of that if the other side waits for the state. With seeds, they can be
/// called before the caller of <see cref="Cluster.StartAsync"/> has the node.
/// </remarks>
public interface IStateExchange
{
    /// <summary>Returns this node's state, for another node.</summary>
    /// <param name="join">Whether one of the two nodes is joining through the other.</param>
    /// <param name="cancellationToken">A token that must be honoured.</param>
    /// <returns>
    /// 0 to 20 MiB, which must not change afterwards. A larger state is not sent, and this is logged. With encryption, the whole message,
    /// including members, may have at most 20 MiB after compression. Otherwise the members are sent without the state, and this is logged
    /// too.
    /// </returns>
    ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken);

    /// <summary>Merges another node's state into this node's.</summary>
    /// <param name="state">1 byte to 20 MiB, valid until the returned task has completed.</param>
    /// <param name="join">Whether one of the two nodes is joining through the other.</param>
    /// <param name="cancellationToken">A token that must be honoured.</param>
    /// <returns>A task that completes when the bytes are no longer needed.</returns>
    ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken);
}
