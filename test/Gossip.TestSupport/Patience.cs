namespace Gossip.TestSupport;

/// <summary>How long a test waits in real time.</summary>
internal static class Patience
{
    /// <summary>A limit that only a hang reaches, however slow or busy the machine is.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
}
