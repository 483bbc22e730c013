namespace Gossip.Messaging;

/// <summary>It is not certain that what a messenger has published and written has reached all other members.</summary>
public sealed class FlushFailedException : Exception
{
    internal FlushFailedException(IReadOnlyList<string> members)
        : base(members.Count == 0
            ? "No seed has answered, so messages and changes have reached no other member. Check the seeds, the key and the name of the cluster."
            : $"These members have not confirmed the last messages and changes: {string.Join(", ", members)}.") => Members = members;

    /// <summary>The names of the members that have not confirmed it. Empty if no seed has answered, so that no member is known.</summary>
    public IReadOnlyList<string> Members { get; }
}
