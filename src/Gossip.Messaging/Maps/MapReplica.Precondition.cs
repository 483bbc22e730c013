using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

// A copy with an unmet precondition takes part in replication, but the application cannot use it.
internal sealed partial class MapReplica
{
    private volatile MapPrecondition? _unmet;

    /// <summary>
    /// The extra condition that the application still waits for before it may use this copy; <see langword="null"/> if there is none, or
    /// it is met. Only a map with confirmed writes can have one. Can be read from any thread.
    /// </summary>
    public MapPrecondition? UnmetPrecondition => _unmet;

    /// <summary>
    /// Whether the application can read and write this copy without waiting: it has all confirmed writes, and its precondition, if any,
    /// is met. Can be read from any thread.
    /// </summary>
    public bool IsUsable => IsUsableAt(Clock.Age);

    public bool IsUsableAt(long age) => _unmet is null && !IsBehindAt(age);

    /// <summary>
    /// A signal that wakes the loop which waits for the map's precondition. It is set when the precondition has to be met again.
    /// </summary>
    public Signal PreconditionDue { get; } = new();

    /// <summary>
    /// How often <see cref="RequireAgain"/> has required the map's precondition again. A wait for the precondition counts only
    /// if this number has not changed during it. Guarded by the lock.
    /// </summary>
    public int PreconditionDemands { get; private set; }

    /// <summary>
    /// Marks the map's precondition (an extra condition for using it) as unmet again. The application cannot use this copy until a new
    /// wait for it, begun after this call, has ended.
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

    /// <summary>
    /// Marks the map's precondition as met, and wakes the calls that wait to use the map. Does nothing if this copy is behind, or if
    /// <see cref="PreconditionDemands"/> no longer has the given value, which it had when the wait began.
    /// </summary>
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
