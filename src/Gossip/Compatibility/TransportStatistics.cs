using System.ComponentModel;

namespace Gossip.Transports;

// In commit 1f37465 this was a positional record. Callers may name the parameters, so they keep their capital letters.
public readonly partial record struct TransportStatistics
{
    /// <summary>Sets each count to the parameter of the same name.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TransportStatistics(
        long PacketsReceived,
        long PacketsDropped,
        long ReceiveErrors,
        long PacketsSent,
        long SendErrors,
        long ConnectionsAccepted,
        long ConnectionsRefused,
        long AcceptErrors)
    {
        this.PacketsReceived = PacketsReceived;
        this.PacketsDropped = PacketsDropped;
        this.ReceiveErrors = ReceiveErrors;
        this.PacketsSent = PacketsSent;
        this.SendErrors = SendErrors;
        this.ConnectionsAccepted = ConnectionsAccepted;
        this.ConnectionsRefused = ConnectionsRefused;
        this.AcceptErrors = AcceptErrors;
    }

    /// <summary>Returns each count in the parameter of the same name.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Deconstruct(
        out long PacketsReceived,
        out long PacketsDropped,
        out long ReceiveErrors,
        out long PacketsSent,
        out long SendErrors,
        out long ConnectionsAccepted,
        out long ConnectionsRefused,
        out long AcceptErrors)
    {
        PacketsReceived = this.PacketsReceived;
        PacketsDropped = this.PacketsDropped;
        ReceiveErrors = this.ReceiveErrors;
        PacketsSent = this.PacketsSent;
        SendErrors = this.SendErrors;
        ConnectionsAccepted = this.ConnectionsAccepted;
        ConnectionsRefused = this.ConnectionsRefused;
        AcceptErrors = this.AcceptErrors;
    }
}
