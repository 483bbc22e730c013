using System.ComponentModel;

namespace Gossip.Hosting;

/// <summary>
/// A part on top of a node without which the instance is not ready, such as its messenger. The health check of the cluster asks each one that is
/// registered as a keyed service, with <see cref="GossipBuilder.Name"/> as the key.
/// </summary>
/// <remarks>For Gossip's packages, not for applications.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IClusterReadiness
{
    /// <summary>Why the part is not ready, as a sentence for people; <see langword="null"/> if it is ready.</summary>
    string? NotReadyReason { get; }
}
