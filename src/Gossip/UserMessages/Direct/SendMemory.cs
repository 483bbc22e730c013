using System.Net;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// The memory for all long messages that are being sent. Messages wait here, before there is a connection that could time out. Half is
/// reserved for destinations that no other long message is being sent to, so that a destination that does not read does not hold up the
/// others. Only for the loops of the node.
/// </summary>
internal sealed class SendMemory(NodeContext node)
{
    private readonly Allowance _bytes = new(node.Options.Limits.MaximumStreamMemory / 2);

    /// <summary>The destinations whose first message holds memory, or waits for it.</summary>
    private readonly HashSet<IPEndPoint> _busy = [];

    /// <summary>
    /// Takes memory for a message, which exists twice while it is compressed or encrypted. A short message needs none, and does not wait
    /// for long ones.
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

    /// <summary>The memory of one message.</summary>
    /// <param name="Share">Its bytes.</param>
    /// <param name="FirstTo">Its destination, if no other long message was being sent there.</param>
    public readonly record struct Reservation(Allowance.Share Share, IPEndPoint? FirstTo);
}
