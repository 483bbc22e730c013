namespace Gossip.AspNetCore.Services;

/// <summary>Something that the application uses, and that Gossip can share.</summary>
/// <param name="Name">Its name in the summary.</param>
/// <param name="Switch">Its name in <see cref="GossipSharingOptions"/>.</param>
/// <param name="State">What has become of it.</param>
internal sealed record Part(string Name, string Switch, PartState State);

/// <summary>What has become of a part.</summary>
internal enum PartState
{
    /// <summary>Gossip shares it.</summary>
    Shared,

    /// <summary>It is local to each instance.</summary>
    SwitchedOff,

    /// <summary>The application has chosen a store or backplane.</summary>
    Chosen,
}
