namespace Gossip.Tests.Documentation.Samples;

/// <summary>Messages of the application.</summary>
internal static class MessageSamples
{
    public static void Replace(Cluster cluster)
    {
        #region replace broadcasts
        // The first byte names the subject.
        cluster.Broadcasts.Replaces = (added, queued) => added[0] == queued[0];
        #endregion
    }
}
