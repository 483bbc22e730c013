using System.Net;
using Gossip.Members;

namespace Gossip.UserMessages.Direct;

/// <summary>Reports the nodes whose full inboxes keep this node's reliable messages waiting. Only for the loops of the node.</summary>
internal sealed class SlowReceivers(NodeContext node)
{
    /// <summary>With this many receivers, the measuring starts again.</summary>
    private const int Maximum = 1024;

    /// <summary>Waits that are at most this far apart add up. A sender may work between its messages.</summary>
    private static readonly TimeSpan s_longestGap = TimeSpan.FromSeconds(5);

    private readonly Dictionary<IPEndPoint, (long Ended, TimeSpan Total)> _waits = [];

    /// <summary>Records how long a message has waited for room, by the word of its receiver.</summary>
    public void Add(in NodeAddress receiver, TimeSpan waited)
    {
        node.Strand.AssertCurrent();
        if (_waits.Count == Maximum)
        {
            _waits.Clear();
        }

        TimeSpan total = waited;
        if (_waits.TryGetValue(receiver.EndPoint, out (long Ended, TimeSpan Total) earlier))
        {
            TimeSpan since = node.Time.GetElapsedTime(earlier.Ended);
            if (since - waited <= s_longestGap)
            {
                // Concurrent waits count once.
                total = earlier.Total + (since < waited ? since : waited);
            }
        }

        _waits[receiver.EndPoint] = (node.Time.GetTimestamp(), total);
        node.Diagnostics.Broadcasts.MessagesWaitFor(receiver, total);
    }
}
