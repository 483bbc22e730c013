using Gossip.Diagnostics;

namespace Gossip.Load;

/// <summary>Holds the budget for the next piece of work of a loop that must not wait for it, because it has other duties.</summary>
/// <param name="queue">Grants the permit.</param>
/// <param name="kind">The kind of the work.</param>
/// <param name="wake">Wakes the loop when the permit comes after a wait.</param>
internal sealed class WorkPermit(WorkQueue queue, WorkKind kind, Action wake)
{
    private Stage _stage;

    private enum Stage
    {
        None,
        Requested,
        Held,
    }

    /// <summary>Whether the permit has been requested, and has not come yet.</summary>
    public bool IsAwaited => _stage == Stage.Requested;

    /// <summary>Returns whether the loop holds the permit, and requests it otherwise. It keeps it until <see cref="Use"/>.</summary>
    public bool TryHold()
    {
        if (_stage != Stage.None)
        {
            return _stage == Stage.Held;
        }

        if (queue.TryStart(kind))
        {
            _stage = Stage.Held;
            return true;
        }

        _stage = Stage.Requested;
        queue.Delay(kind, new WorkRequest(static () => true, _ => Grant()));
        return false;
    }

    public void Use() => _stage = Stage.None;

    private void Grant()
    {
        _stage = Stage.Held;
        wake();
    }
}
