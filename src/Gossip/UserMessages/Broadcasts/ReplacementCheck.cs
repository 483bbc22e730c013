using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>Asks the application's rule, beside the loops of the node, whether broadcasts that members want were replaced.</summary>
internal sealed class ReplacementCheck(NodeContext node, Outbox outbox, Errands errands)
{
    private bool _isRunning;

    /// <summary>Starts the comparisons that the <see cref="ReplacementLog"/> waits for.</summary>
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

    /// <summary>Removes a replacer whose rule throws.</summary>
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
