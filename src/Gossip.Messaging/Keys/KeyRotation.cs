namespace Gossip.Messaging;

/// <summary>The outcome of a change of the cluster's key.</summary>
/// <param name="Stage">How far it came.</param>
/// <param name="Failures">The members that did not follow, and why. Empty if all did.</param>
public sealed record KeyRotation(KeyRotationStage Stage, IReadOnlyList<RequestFailedException> Failures)
{
    /// <summary>Whether every live member uses the new key, and has removed the former ones.</summary>
    public bool IsComplete => Stage == KeyRotationStage.Complete;

    /// <summary>
    /// The names of members that have failed lately (<see cref="GossipLimits.RememberLostMembers"/>) or came during the last step, and so may not
    /// have the new key. One that still runs cannot come back until it is restarted with that key. Empty if nothing has changed.
    /// </summary>
    public IReadOnlyList<string> Absent { get; init; } = [];
}

/// <summary>How far a change of the cluster's key came.</summary>
public enum KeyRotationStage
{
    /// <summary>
    /// Nothing has changed: not every member could install the new key. It was removed again, unless an earlier call had come further.
    /// </summary>
    Unchanged,

    /// <summary>Every member has the new key, but not all encrypt with it. The former keys are still valid. Rotate again with the same key.</summary>
    Installed,

    /// <summary>Every member encrypts with the new key, but not all have removed the former ones. Rotate again with the same key.</summary>
    Used,

    /// <summary>Every member uses the new key and no other.</summary>
    Complete,
}
