using Gossip.Messaging.Links;
using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Completes a write when every partner that is in step has it. A partner passes the write on to those of its own partners that the writer is not in
/// step with, and confirms it after them. So a newcomer gets the writes of a member that has left and links no more. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapConfirmations(MapState map, MapPartners partners)
{
    /// <summary>In ticks. Members that pass entries on in a ring could otherwise wait for each other for ever.</summary>
    private const long LongestDetour = 2 * TimeSpan.TicksPerSecond;

    private readonly Queue<(long Offer, long Since, TaskCompletionSource Done)> _writes = new();

    /// <summary>The pieces that are not confirmed yet. Those of one link are confirmed in their order.</summary>
    private readonly Dictionary<MapLink, Queue<Piece>> _pieces = [];

    public bool HasWrites => _writes.Count > 0;

    /// <summary>Returns what completes when all have this member's writes so far; <see langword="null"/> if there is none to wait for.</summary>
    public TaskCompletionSource? Await(bool isBehind)
    {
        if (!isBehind && AllHave(partners.All, map.Contents.Offers))
        {
            return null;
        }

        TaskCompletionSource done = Completions.New();
        _writes.Enqueue((map.Contents.Offers, partners.Awake, done));
        return done;
    }

    /// <summary>Returns the partners that get a member's entries through this one.</summary>
    public MapPartner[] FindDetours(MapLink from)
    {
        MapPartner[] detours = [];
        MapPartner? sender = partners.Find(from.Connection.Peer);
        for (int i = 0; i < partners.All.Count; i++)
        {
            if (partners.All[i] is { Dialogue: { WasAsked: true, Link: not null } } partner && partner != sender
                && !(sender is not null && sender.Partners.Contains(partner.Peer.Instance) && partner.Partners.Contains(sender.Peer.Instance)))
            {
                detours = [.. detours, partner];
            }
        }

        return detours;
    }

    /// <summary>Tells a member that its piece has been handled, once the partners have what was passed on to them.</summary>
    public void Confirm(MapLink link, int length, bool hasAccepted, MapPartner[] detours)
    {
        if (!_pieces.TryGetValue(link, out Queue<Piece>? waiting))
        {
            if (AllHave(detours, map.Contents.Offers))
            {
                link.Connection.Reply(ExchangeKind.Maps, link.Confirmation(length, hasAccepted));
                return;
            }

            _pieces.Add(link, waiting = new Queue<Piece>());
        }

        waiting.Enqueue(new Piece(length, hasAccepted, detours, map.Contents.Offers, partners.Awake));
    }

    /// <summary>Completes what all have by now.</summary>
    public void Pump(long now)
    {
        foreach ((MapLink link, Queue<Piece> waiting) in _pieces)
        {
            while (waiting.TryPeek(out Piece? piece) && (AllHave(piece.Detours, piece.Offer) || partners.Awake - piece.Since > LongestDetour))
            {
                link.Connection.Send(ExchangeKind.Maps, link.Confirmation(waiting.Dequeue().Length, piece.HasAccepted));
            }

            if (waiting.Count == 0)
            {
                _pieces.Remove(link);
            }
        }

        while (_writes.TryPeek(out (long Offer, long Since, TaskCompletionSource Done) write))
        {
            // A copy that is behind may not know all partners.
            if (now < partners.SureUntil && AllHave(partners.All, write.Offer))
            {
                write.Done.TrySetResult();
            }
            else if (partners.Awake - write.Since > MapPartners.LongPatience)
            {
                write.Done.TrySetException(new MapBehindException(
                    $"A write to the map '{map.Name}' was not confirmed within {MapPartners.LongPatience / TimeSpan.TicksPerSecond} s. It may still reach the other members."));
            }
            else
            {
                return;
            }

            _writes.Dequeue();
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

    private static bool AllHave(IReadOnlyList<MapPartner> all, long offer)
    {
        for (int i = 0; i < all.Count; i++)
        {
            if (!all[i].Has(offer))
            {
                return false;
            }
        }

        return true;
    }

    private sealed record Piece(int Length, bool HasAccepted, MapPartner[] Detours, long Offer, long Since);
}
