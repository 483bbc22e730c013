namespace Gossip.UserMessages.Direct;

/// <summary>The connections that all lanes of a node may have beyond their first <see cref="LaneWidth.Least"/>.</summary>
internal sealed class ExtraConnections
{
    /// <summary>A quarter of the 1,024 descriptors to which many processes are limited.</summary>
    public const int Most = 256;

    public int Taken { get; set; }

    public bool IsUsedUp => Taken >= Most;
}
