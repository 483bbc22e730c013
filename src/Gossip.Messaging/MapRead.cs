using System.ComponentModel;

namespace Gossip.Messaging;

/// <summary>What a <see cref="ReplicatedMap{T}"/> has for a key.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="IsFound">Whether there is an entry with the key.</param>
/// <param name="Value">Its value; the default of the type if there is none.</param>
public readonly record struct MapRead<T>(bool IsFound, T? Value)
{
    /// <summary>Whether the entry was written with <see cref="ReplicatedMap{T}.SetMarkedAsync"/>.</summary>
    /// <remarks>For Gossip's packages, not for applications.</remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool IsMarked { get; init; }
}
