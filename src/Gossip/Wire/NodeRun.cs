namespace Gossip.Wire;

/// <summary>One run of a node, from its start to its end. The default value stands for a run that is not known.</summary>
/// <param name="Id">A random number above 0, fixed for the run.</param>
/// <param name="Order">
/// Orders the runs of one name. It begins as the second in which the node started. A node raises it above that of every earlier run that
/// it hears of, so the clock does not have to be right.
/// </param>
internal readonly record struct NodeRun(uint Id, uint Order)
{
    public bool IsKnown => Id != 0;

    /// <summary>Creates the run of a node that starts.</summary>
    public static NodeRun Start(ulong random, DateTimeOffset now) =>
        new((uint)(random % uint.MaxValue) + 1, (uint)Math.Clamp(now.ToUnixTimeSeconds(), 0, uint.MaxValue - 1));

    /// <summary>Decodes a run. One with the highest order counts as unknown, because no run could follow it.</summary>
    public static NodeRun FromWire(ulong value)
    {
        var run = new NodeRun((uint)value, (uint)(value >> 32));
        return run.IsKnown && run.Order < uint.MaxValue ? run : default;
    }

    public ulong ToWire() => ((ulong)Order << 32) | Id;

    /// <summary>Whether both runs are known, and are not the same.</summary>
    public bool DiffersFrom(NodeRun other) => IsKnown && other.IsKnown && Id != other.Id;

    /// <summary>Whether this is another run, and does not show that it began after that one.</summary>
    public bool MayPrecede(NodeRun other) => DiffersFrom(other) && Order <= other.Order;

    /// <summary>Returns this run with an order that puts it after another one.</summary>
    public NodeRun After(NodeRun other) => MayPrecede(other) ? this with { Order = other.Order + 1 } : this;
}
