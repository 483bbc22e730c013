using Gossip.Detection;
using Gossip.Links;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Sends the application's messages to one node: in a packet, over the link with it, or over a stream of their own. If there is a key, a packet or
/// stream to a node of this library is addressed to its instance, and a stream is acknowledged (<see cref="Instances"/>). Other nodes get
/// messages as memberlist sends them.
/// </summary>
internal sealed class MessageSender(
    NodeContext node, ITransport transport, PacketMessages packets, StreamCodec codec, Instances instances, Pinger pinger)
{
    private readonly ConnectionSender _connections = new(node, transport, codec, instances, pinger);
    private readonly Dictionary<(NodeAddress Destination, bool IsLong), SendLane> _lanes = [];

    public required MemberLinks Links { get; init; }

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
        Links.Find(call.Destination)?.Messages.TrySendAsync(call.Payload, call.Began, cancellationToken) ?? Task.FromResult(false);

    private async Task SendInLaneAsync(Call call, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        (NodeAddress, bool) key = (call.Destination, SendLane.IsLong(call.Payload.Length));
        if (!_lanes.TryGetValue(key, out SendLane? lane))
        {
            // Three quarters of what the memory holds beside each destination's first message.
            long mostBytes = node.Options.Limits.MaximumStreamMemory / 32 * 3;
            _lanes[key] = lane = new SendLane(node.Options.StreamTimeout, mostBytes, node.Time);
        }

        lane.Calls++;
        try
        {
            bool isAccepted = false;
            while (!isAccepted)
            {
                isAccepted = await TrySendInTurnAsync(lane, call, cancellationToken);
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
    private async Task<bool> TrySendInTurnAsync(SendLane lane, Call call, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        (NodeAddress destination, ReadOnlyMemory<byte> payload, long called) = call;
        bool hasWaited = await lane.EnterAsync(payload.Length, cancellationToken);
        Transfer? transfer = null;
        try
        {
            node.Diagnostics.Broadcasts.MessageGotTurn(destination, node.Time.GetElapsedTime(called), node.Options.StreamTimeout);

            // The link may have been opened, or have caught up, meanwhile.
            if (!hasWaited || !await TrySendOverLinkAsync(call, cancellationToken))
            {
                if (hasWaited)
                {
                    await lane.PaceAsync(payload.Length, cancellationToken);
                }

                long began = node.Time.GetTimestamp();
                long delivered = lane.Delivered;
                (int sent, uint? share) = await _connections.SendAsync(destination, payload, asksShare: lane.IsInDemand, cancellationToken);
                transfer = new Transfer(sent, node.Time.GetElapsedTime(began), AllowedPlaces(destination, share), delivered);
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

        lane.Accepted(payload.Length, transfer);
        return true;
    }

    /// <summary>A member of this library that tells no share is of an earlier version, and its limits may be low.</summary>
    private int AllowedPlaces(NodeAddress destination, uint? share)
    {
        if (share is { } places)
        {
            return (int)Math.Min(places, LaneWidth.Most);
        }

        return node.Table.FindAt(destination) is { } member && !Links.IsGossip(member) ? LaneWidth.MostOfMemberlist : LaneWidth.Least;
    }

    /// <summary>A reliable message, and when the application began its call.</summary>
    private readonly record struct Call(NodeAddress Destination, ReadOnlyMemory<byte> Payload, long Began);
}
