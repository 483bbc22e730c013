using System.Net;
using Gossip.Members;

namespace Gossip.UserMessages.Direct;

/// <summary>Reports the nodes whose full inboxes keep this node's reliable messages waiting. Only for the loops of the node.</summary>
internal sealed class SlowReceivers(NodeContext node)
{
    /// <summary>
    /// The maximum number of receivers whose waiting times are tracked. When it is reached, all totals are cleared and start again.
    /// </summary>
    private const int Maximum = 1024;

    /// <summary>
    /// Waits for a receiver's full inbox that are at most this far apart add up to one total, since a sender may work between its messages.
    /// After a longer gap, the total starts again.
    /// </summary>
    private static readonly TimeSpan s_longestGap = TimeSpan.FromSeconds(5);

    private readonly Dictionary<IPEndPoint, (long Ended, TimeSpan Total)> _waits = [];

    /// <summary>
    /// Adds the time for which a message waited for room in a receiver's inbox, as its receipt states, to that receiver's total, and
    /// reports the total to the diagnostics.
    /// </summary>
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
