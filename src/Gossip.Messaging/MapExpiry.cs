namespace Gossip.Messaging;

/// <summary>When an entry of a <see cref="ReplicatedMap{T}"/> expires: at the earliest of the times that are set. The default never expires.</summary>
public readonly record struct MapExpiry
{
    /// <summary>A time in the future, by the clock of the member that writes.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>A duration from the write on; above zero.</summary>
    public TimeSpan? After { get; init; }

    /// <summary>
    /// A duration from the last use on; above zero. <see cref="ReplicatedMap{T}.Read"/>, <see cref="ReplicatedMap{T}.ReadAsync"/> and
    /// <see cref="ReplicatedMap{T}.Touch"/> are uses, on any member.
    /// </summary>
    public TimeSpan? Sliding { get; init; }
}
