using System.Net;

namespace Gossip.Simulation.Exploration.Invariants;

/// <summary>The facts of one life of a node. They are kept after its end, because old news of it can appear at any time.</summary>
/// <param name="node">The node, while it runs.</param>
internal sealed class NodeLife(WatchedNode node)
{
    private IPEndPoint? _last;
    private IPEndPoint[] _former = [];

    /// <summary>The node, or null after it was forgotten.</summary>
    public WatchedNode? Node { get; private set; } = node;

    /// <summary>The address on which the node listens, or last listened.</summary>
    public IPEndPoint EndPoint => _last ?? Node!.EndPoint;

    /// <summary>The highest incarnation that the node has given itself.</summary>
    public uint Incarnation { get; private set; }

    /// <summary>The id of this run.</summary>
    public uint? RunId { get; private set; }

    /// <summary>Whether the node has left.</summary>
    public bool HasLeft { get; private set; }

    /// <summary>The incarnation with which the node left.</summary>
    public uint LeftWith { get; private set; }

    /// <summary>Returns whether the node listens on an address, or once did.</summary>
    public bool WasAt(IPEndPoint endPoint) => EndPoint.Equals(endPoint) || _former.Contains(endPoint);

    /// <summary>Reports that the node has another address, even if it has not noticed yet.</summary>
    public void Moved(IPEndPoint before) => _former = [.. _former, before];

    /// <summary>Reports that the node's own record has changed.</summary>
    public void OwnRecordChanged(Member? before, Member after)
    {
        Incarnation = Math.Max(Incarnation, after.Incarnation);
        RunId ??= after.RunId;
        if (after.State == MemberState.Left && before is not { State: MemberState.Left })
        {
            HasLeft = true;
            LeftWith = after.Incarnation;
        }
    }

    /// <summary>Reports the end of this life. Only the facts are kept.</summary>
    public void End()
    {
        _last = EndPoint;
        Node = null;
    }

    /// <inheritdoc />
    public override string ToString() => Node?.ToString() ?? $"the node that was at {EndPoint}";
}
