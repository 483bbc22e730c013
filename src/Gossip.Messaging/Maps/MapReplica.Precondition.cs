using Gossip.Scheduling;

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

    /// <summary>Is set when the precondition has become unmet again.</summary>
    public Signal PreconditionDue { get; } = new();

    /// <summary>Counts the times at which it has. Guarded by the lock.</summary>
    public int PreconditionDemands { get; private set; }

    /// <summary>
    /// Keeps the application from using this copy until a wait for the precondition has ended that begins after this call.
    /// </summary>
    public void RequireAgain()
    {
        lock (_gate)
        {
            PreconditionDemands++;
            _unmet = Options.Precondition;
        }

        PreconditionDue.Set();
    }

    /// <summary>Ends the wait, unless this copy is behind, or the precondition has been demanded again since the wait began.</summary>
    public void ClearPrecondition(int demands)
    {
        lock (_gate)
        {
            if (IsBehind || demands != PreconditionDemands)
            {
                return;
            }

            _unmet = null;
        }

        CaughtUp.Announce();
    }
}
