using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Checks whether a newer broadcast has replaced an old one that a member asks for, and withdraws the old one if so. That calls the
/// application's <see cref="BroadcastQueue.Replaces"/> rule, so it runs outside the node's loops.
/// </summary>
internal sealed class ReplacementCheck(NodeContext node, Outbox outbox, Errands errands)
{
    private bool _isRunning;

    /// <summary>
    /// Starts a background run of the application's replacement rule, if old broadcasts are waiting in the <see cref="ReplacementLog"/> to
    /// be compared with newer ones and no run is under way.
    /// </summary>
    public void StartIfWanted()
    {
        if (!_isRunning && outbox.Replacements.HasWanted)
        {
            _isRunning = true;
            errands.Start("comparing broadcasts before their repair", _ => RunAsync());
        }
    }

    private async Task RunAsync()
    {
        try
        {
            await Aside.CallAsync(CompareWanted);
        }
        finally
        {
            _isRunning = false;
            outbox.Changed.Set();
        }
    }

    private bool CompareWanted()
    {
        List<(KeptBroadcast Broadcast, byte[] Message)> wanted;
        Replacer?[] replacers;
        long end;
        lock (outbox.Gate)
        {
            wanted = TakeComparable();
            end = outbox.Replacements.End;
            replacers = outbox.Replacements.CopyFrom(wanted.Select(each => each.Broadcast.NextReplacer).Append(end).Min());
        }

        foreach ((KeptBroadcast broadcast, byte[] message) in wanted)
        {
            bool isReplaced = IsReplaced(KeyedBroadcast.PayloadOf(message), replacers.AsSpan(^(int)(end - broadcast.NextReplacer)));
            lock (outbox.Gate)
            {
                broadcast.NextReplacer = end;
                broadcast.AwaitsComparison = false;
                if (isReplaced)
                {
                    outbox.Withdraw(broadcast, BroadcastOutcome.Replaced);
                }
            }
        }

        return true;
    }

    private List<(KeptBroadcast Broadcast, byte[] Message)> TakeComparable()
    {
        List<(KeptBroadcast, byte[])> comparable = [];
        foreach (KeptBroadcast broadcast in outbox.Replacements.TakeWanted())
        {
            if (broadcast.NextReplacer < outbox.Replacements.Start)
            {
                // It may have been replaced. The member learns that it is gone.
                outbox.Release(broadcast);
            }
            else if (broadcast.Message is { } message)
            {
                comparable.Add((broadcast, message));
            }
        }

        return comparable;
    }

    /// <summary>
    /// Returns whether the application's rule says that one of the <paramref name="newer"/> broadcasts replaces <paramref name="payload"/>.
    /// An entry whose rule throws is logged and set to <see langword="null"/>, so that this run does not call it again.
    /// </summary>
    private bool IsReplaced(ReadOnlySpan<byte> payload, Span<Replacer?> newer)
    {
        foreach (ref Replacer? replacer in newer)
        {
            try
            {
                if (replacer is not null && replacer.Rule(KeyedBroadcast.PayloadOf(replacer.Message), payload))
                {
                    return true;
                }
            }
            catch (Exception exception)
            {
                node.Diagnostics.PolicyFailed(nameof(BroadcastQueue.Replaces), exception);
                replacer = null;
            }
        }

        return false;
    }
}
