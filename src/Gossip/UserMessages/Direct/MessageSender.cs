using Gossip.Links;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Sends the application's messages to one node: in a packet, over the link with it, or over a connection. If there is a key, a packet or
/// stream to a node of this library is addressed to its instance (<see cref="Instances"/>). Other nodes get messages as memberlist sends
/// them.
/// </summary>
internal sealed class MessageSender(NodeContext node, PacketMessages packets, ConnectionSender connections, MemberLinks links)
{
    private readonly Dictionary<(NodeAddress Destination, bool IsLong), SendLane> _lanes = [];
    private readonly ExtraConnections _extra = new();

    /// <exception cref="DeliveryFailedException">The message did not arrive, or it is not certain that it did.</exception>
    public Task SendAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, Delivery delivery, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return delivery == Delivery.Reliable
            ? SendStreamAsync(destination, payload, cancellationToken)
            : packets.SendAsync(destination, payload, cancellationToken);
    }

    /// <summary>
    /// Sends a message over a stream. Completes when the receiver has acknowledged the message or, if it cannot do that, when it has closed
    /// the connection in an orderly way.
    /// </summary>
    private async Task SendStreamAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        var call = new Call(destination, payload, node.Time.GetTimestamp());
        try
        {
            if (!await TrySendOverLinkAsync(call, cancellationToken))
            {
                await SendInLaneAsync(call, cancellationToken);
            }

            _lanes.GetValueOrDefault((destination, IsLong: false))?.NoteAnyAccepted();
            _lanes.GetValueOrDefault((destination, IsLong: true))?.NoteAnyAccepted();
        }
        catch (Exception exception)
        {
            // Whatever the network reported: if the caller cancelled, or the node has shut down, that is the reason.
            cancellationToken.ThrowIfCancellationRequested();
            throw new DeliveryFailedException($"The message to {destination} was not delivered, or it is not certain that it was: {exception.Message}", exception);
        }
    }

    private Task<bool> TrySendOverLinkAsync(Call call, CancellationToken cancellationToken) =>
        links.Find(call.Destination)?.Messages.TrySendAsync(call.Payload, call.Began, cancellationToken) ?? Task.FromResult(false);

    private async Task SendInLaneAsync(Call call, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        (NodeAddress, bool) key = (call.Destination, SendLane.IsLong(call.Payload.Length));
        if (!_lanes.TryGetValue(key, out SendLane? lane))
        {
            _lanes[key] = lane = new SendLane(node.Options.StreamTimeout, _extra, node.Time);
        }

        lane.Calls++;
        try
        {
            bool isAccepted = false;
            while (!isAccepted)
            {
                await using var turn = new LaneTurn(lane, call.Payload.Length);
                isAccepted = await TrySendInTurnAsync(turn, call, cancellationToken);
            }
        }
        finally
        {
            if (--lane.Calls == 0)
            {
                _lanes.Remove(key);
            }
        }
    }

    /// <returns><see langword="false"/> if the message needs another turn: a slow reader has had room only for other messages.</returns>
    private async Task<bool> TrySendInTurnAsync(LaneTurn turn, Call call, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        (NodeAddress destination, ReadOnlyMemory<byte> payload, long called) = call;
        SendLane lane = turn.Lane;
        bool hasWaited = await lane.EnterAsync(turn, cancellationToken);
        Transfer? transfer = null;
        try
        {
            node.Diagnostics.Broadcasts.MessageGotTurn(destination, node.Time.GetElapsedTime(called), node.Options.StreamTimeout);

            // The link may have been opened, or have caught up, meanwhile.
            if (!hasWaited || !await turn.WaitForAsync(new ValueTask<bool>(TrySendOverLinkAsync(call, cancellationToken))))
            {
                long began = node.Time.GetTimestamp();
                (uint? share, ConnectionUse use) = await connections.SendAsync(destination, payload, turn, cancellationToken);
                transfer = new Transfer(node.Time.GetElapsedTime(began), use, AllowedPlaces(destination, share));
            }
        }
        catch (Exception exception)
        {
            if (cancellationToken.IsCancellationRequested)
            {
                lane.Cancelled(payload.Length);
                throw;
            }

            lane.Failed(payload.Length, exception);
            if (exception is WireException { Fault: WireFault.InboxFull } && lane.IsMoving)
            {
                return false;
            }

            throw;
        }

        lane.Accepted(turn, transfer);
        return true;
    }

    /// <summary>A member of this library that tells no share is of an earlier version, and its limits may be low.</summary>
    private int AllowedPlaces(NodeAddress destination, uint? share)
    {
        if (share is { } places)
        {
            return (int)Math.Min(places, LaneWidth.Most);
        }

        return node.Table.FindAt(destination) is { } member && !links.IsGossip(member) ? LaneWidth.MostOfMemberlist : LaneWidth.Least;
    }

    /// <summary>A reliable message, and when the application began its call.</summary>
    private readonly record struct Call(NodeAddress Destination, ReadOnlyMemory<byte> Payload, long Began);
}
