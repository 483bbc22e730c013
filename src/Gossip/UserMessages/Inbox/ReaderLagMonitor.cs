using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.UserMessages.Inbox;

/// <summary>
/// A loop that logs a warning when the application leaves a received message unread for 10 s, which can be long before the inbox is full.
/// Sleeps while the inbox is empty.
/// </summary>
internal sealed class ReaderLagMonitor(NodeContext node, MessageInbox inbox)
{
    /// <summary>
    /// The warning about unread messages is repeated only when the lag has grown to this many times the last reported one. So an
    /// application that has stopped reading for good does not flood the log.
    /// </summary>
    private const int Growth = 6;

    private static readonly TimeSpan s_longestLag = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        TimeSpan reported = TimeSpan.Zero;
        while (await inbox.WaitAsync(cancellationToken))
        {
            TimeSpan lag = inbox.Lag;
            if (lag < s_longestLag)
            {
                reported = TimeSpan.Zero;
            }
            else if (lag >= Growth * reported)
            {
                reported = lag;
                node.Diagnostics.Broadcasts.ReaderLags(inbox.OldestAge, inbox.Count);
            }

            TimeSpan left = s_longestLag - lag;
            await node.Time.DelayAsync(left > s_shortestPause ? left : s_shortestPause, cancellationToken);
        }
    }
}
