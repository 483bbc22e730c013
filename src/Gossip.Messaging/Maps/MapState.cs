namespace Gossip.Messaging.Maps;

/// <summary>What the parts of one <see cref="MapReplica"/> work on. Guarded by its lock.</summary>
/// <param name="Name">The name of the map.</param>
/// <param name="Self">The instance of this messenger.</param>
/// <param name="Clock">The time for stamps.</param>
/// <param name="Diagnostics">Reports what goes wrong.</param>
/// <param name="Options">The limits.</param>
internal sealed record MapState(string Name, ulong Self, MapClock Clock, MapDiagnostics Diagnostics, ReplicatedMapOptions Options)
{
    public MapContents Contents { get; } = new(Options);

    public MapHistory History { get; } = new(Options, Clock.Now);
}
