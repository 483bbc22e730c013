using Gossip.Messaging.Links;
using Gossip.Messaging.Quorums;
using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

/// <summary>The writes of a map that wait until they are confirmed. Guarded by <see cref="MapReplica"/>.</summary>
internal sealed class MapConfirmations(MapState map, MapPartners partners)
{
    private readonly Queue<(long Offer, long Since, TaskCompletionSource Done)> _writes = new();

    public bool HasWrites => _writes.Count > 0;

    /// <summary>Returns what completes when this member's writes so far are confirmed; <see langword="null"/> if they are.</summary>
    public TaskCompletionSource? Await()
    {
        if (partners.Confirms(map.Contents.Offers))
        {
            return null;
        }

        TaskCompletionSource done = Completions.New();
        _writes.Enqueue((map.Contents.Offers, partners.Verdict.Awake, done));
        return done;
    }

    /// <summary>Completes the writes that are confirmed, and those that have waited for too long. A pause of this process does not count.</summary>
    public void Pump()
    {
        for (; _writes.TryPeek(out (long Offer, long Since, TaskCompletionSource Done) write); _writes.Dequeue())
        {
            long waited = partners.Verdict.Awake - write.Since;
            long behind = partners.Verdict.Awake - Math.Max(write.Since, partners.Quorum.Report.Since ?? 0);
            string? doubt = partners.Quorum.Report.Reason;
            if (partners.Confirms(write.Offer))
            {
                write.Done.TrySetResult();
            }
            else if (doubt is null ? waited > Contact.Patience : behind > map.Options.CatchUpTimeout.Ticks)
            {
                write.Done.TrySetException(new MapBehindException(
                    $"A write to the map '{map.Name}' was not confirmed within {TimeSpan.FromTicks(waited).TotalSeconds:0.#} s. It may still reach the other members. {doubt}".TrimEnd()));
            }
            else
            {
                return;
            }
        }
    }

    /// <summary>A write of this member was discarded. It may be one of those that wait, so none of them may succeed.</summary>
    public void Fail()
    {
        while (_writes.TryDequeue(out (long Offer, long Since, TaskCompletionSource Done) write))
        {
            write.Done.TrySetException(new MapBehindException(
                $"A write to the map '{map.Name}' may be lost: the other members continued without this one, and removed many entries."));
        }
    }

    /// <summary>The messenger has stopped.</summary>
    public void End()
    {
        while (_writes.TryDequeue(out (long Offer, long Since, TaskCompletionSource Done) write))
        {
            write.Done.TrySetException(new ObjectDisposedException(nameof(Messenger)));
        }
    }
}
