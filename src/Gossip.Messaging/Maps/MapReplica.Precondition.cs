namespace Gossip.Messaging.Maps;

// A copy with an unmet precondition takes part in replication, but the application cannot use it.
internal sealed partial class MapReplica
{
    private volatile MapPrecondition? _unmet;

    /// <summary>Only a map with confirmed writes can have one. Can be read from any thread.</summary>
    public MapPrecondition? UnmetPrecondition => _unmet;

    /// <summary>Whether the application's reads and writes go on without waiting. Can be called from any thread.</summary>
    public bool IsUsable => IsUsableAt(Clock.Age);

    public bool IsUsableAt(long age) => _unmet is null && !IsBehindAt(age);

    public void ClearPrecondition()
    {
        _unmet = null;
        CaughtUp.Announce();
    }
}
