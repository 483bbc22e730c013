using System.Net;
using Gossip.Members;

namespace Gossip.Joining;

/// <summary>
/// Reports the seeds that do not answer a node that has other members. A retired server never answers again, so each address is reported
/// once a day. Only for the loops of the node.
/// </summary>
internal sealed class SilentSeeds(NodeContext node)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromDays(1);

    /// <summary>When each address was reported, the oldest first.</summary>
    private readonly OrderedDictionary<IPEndPoint, long> _reported = [];

    public void Report(NodeAddress seed, Exception failure)
    {
        node.Strand.AssertCurrent();
        node.Diagnostics.TellUnexpected("a push/pull", failure);
        while (_reported.Count > KnownSeeds.Maximum || IsOldestDue())
        {
            _reported.RemoveAt(0);
        }

        if (_reported.TryAdd(seed.EndPoint, node.Time.GetTimestamp()))
        {
            node.Diagnostics.Log.SeedSilent(seed.ToString(), failure.Message);
        }
    }

    private bool IsOldestDue() => _reported.Count > 0 && node.Time.GetElapsedTime(_reported.GetAt(0).Value) >= s_interval;
}
