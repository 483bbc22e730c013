using System.Net;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Limits the memory of all long reliable messages that are being sent. Messages wait here, before there is a connection that could time
/// out. Half is reserved for destinations that no other long message is being sent to, so that a destination that does not read does not
/// hold up the others. Only for the loops of the node.
/// </summary>
internal sealed class SendMemory(NodeContext node)
{
    private readonly Allowance _bytes = new(node.Options.Limits.MaximumStreamMemory / 2);

    /// <summary>
    /// The destinations for which a message is using, or waiting for, its right to the reserved half of the memory. Further messages to
    /// them may use only the other half.
    /// </summary>
    private readonly HashSet<IPEndPoint> _busy = [];

    /// <summary>
    /// Waits until twice a message's length is free in the budget, and reserves it: the message exists twice while it is compressed or
    /// encrypted. A short message needs no reservation, and does not wait for long ones.
    /// </summary>
    public async ValueTask<Reservation> TakeAsync(IPEndPoint destination, int length, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        if (length <= StreamMemoryBudget.Free)
        {
            return default;
        }

        bool isFirst = _busy.Add(destination);
        var reservation = new Reservation(Share: default, FirstTo: isFirst ? destination : null);
        try
        {
            // Only the members of an allowance may use its reserved half.
            return reservation with { Share = await _bytes.TakeAsync(new(2L * length, IsMember: isFirst), cancellationToken) };
        }
        catch
        {
            Return(reservation);
            throw;
        }
    }

    public void Return(in Reservation reservation)
    {
        node.Strand.AssertCurrent();
        if (reservation.FirstTo is { } destination)
        {
            _busy.Remove(destination);
        }

        _bytes.Return(reservation.Share);
    }

    /// <summary>
    /// The part of the send memory that one message holds. It must be returned when the message has been sent or has failed.
    /// </summary>
    /// <param name="Share">Its bytes.</param>
    /// <param name="FirstTo">Its destination, if no other long message was being sent there.</param>
    public readonly record struct Reservation(Allowance.Share Share, IPEndPoint? FirstTo);
}
