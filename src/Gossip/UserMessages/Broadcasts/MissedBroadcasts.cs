using System.Net;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.UserMessages.Inbox;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Decides when a broadcast is lost that this node lacks and a member no longer keeps. With relays, another member may still have it.
/// A broadcast that is reported as missed counts as heard, so it never arrives afterwards. Only for the loops of the node.
/// </summary>
internal sealed class MissedBroadcasts(NodeContext node, BroadcastQueue broadcasts, MessageReceiver messages, Errands errands)
{
    /// <summary>The number of broadcasts that are awaited from other members. Beyond it, the oldest count as missed.</summary>
    private const int MostAwaited = 65_536;

    /// <summary>The wait for other members, in probe timeouts. Each repeats its offer several times within it.</summary>
    private const int TimeoutsOfWait = 10;

    /// <summary>The same while a full inbox keeps them waiting.</summary>
    private const int TimeoutsOfLongestWait = 60;

    private readonly Queue<(ulong Number, IPEndPoint Source, long Since)> _awaited = [];
    private readonly HashSet<ulong> _numbers = [];
    private long? _lastBusy;
    private bool _isRunning;

    /// <summary>Notes that this node has told a member to wait.</summary>
    public void Postpone() => _lastBusy = node.Time.GetTimestamp();

    /// <summary>Notes that a member no longer keeps a broadcast which this node lacks.</summary>
    public void Add(ulong number, IPEndPoint source)
    {
        node.Strand.AssertCurrent();
        if (!_numbers.Add(number))
        {
            return;
        }

        messages.RequestState(source);
        _awaited.Enqueue((number, source, node.Time.GetTimestamp()));
        bool othersMayHaveIt = node.Options.MessageRelay is not null && node.Table.Snapshot.Count > 2;
        GiveUpBeyond(othersMayHaveIt ? MostAwaited : 0);
        if (_awaited.Count > 0 && !_isRunning)
        {
            _isRunning = true;
            errands.Start("waiting for broadcasts that a member no longer keeps", RunAsync);
        }
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (_awaited.TryPeek(out (ulong Number, IPEndPoint Source, long Since) oldest))
            {
                if (IsOverdue(oldest.Since))
                {
                    GiveUpBeyond(_awaited.Count - 1);
                }
                else
                {
                    await node.Time.DelayAsync(node.Options.ProbeTimeout, cancellationToken);
                }
            }
        }
        finally
        {
            GiveUpBeyond(0);
            _awaited.TrimExcess();
            _numbers.TrimExcess();
            _isRunning = false;
        }
    }

    private bool IsOverdue(long since) =>
        node.Time.GetElapsedTime(Math.Max(since, _lastBusy ?? since)) >= TimeoutsOfWait * node.Options.ProbeTimeout
        || node.Time.GetElapsedTime(since) >= TimeoutsOfLongestWait * node.Options.ProbeTimeout;

    private void GiveUpBeyond(int count)
    {
        node.Strand.AssertCurrent();
        while (_awaited.Count > count)
        {
            (ulong number, IPEndPoint source, _) = _awaited.Dequeue();
            _numbers.Remove(number);
            if (broadcasts.IsNew(number))
            {
                node.Diagnostics.Broadcasts.Missed(source);
            }
        }
    }
}
