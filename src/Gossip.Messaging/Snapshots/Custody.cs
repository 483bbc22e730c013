namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Decides whether an instance has to look for a snapshot before it serves, and whether it may take that over. It has no clock, lock or
/// I/O: <see cref="TakeoverPlan"/> looks, and reports the result.
/// </summary>
/// <remarks>
/// To take over is to delete the snapshot in this folder, and to outdate those in others. Only the entries in memory are current then. So
/// an instance that is stopping takes over only if no snapshot has its entries.
/// </remarks>
internal sealed class Custody
{
    private volatile CustodyState _state;

    /// <summary>Can be read from any thread.</summary>
    public CustodyState State => _state;

    /// <summary>Whether the map is not served, because others may have saved without this instance. Can be read from any thread.</summary>
    public bool MustLook => _state is not (CustodyState.Held or CustodyState.Sparing);

    /// <summary>Whether the map has never been served.</summary>
    public bool IsNew { get; private set; } = true;

    /// <summary>The quorum does not let this instance serve.</summary>
    public void FallBehind()
    {
        if (_state is CustodyState.Held or CustodyState.Sparing)
        {
            _state = CustodyState.Returning;
        }
    }

    /// <summary>It has loaded what the folder has. Returns whether it goes on to take over.</summary>
    /// <param name="isStopping">Whether it has begun to stop.</param>
    /// <param name="hasOnlyCopy">Whether it has entries that no snapshot has, and that no other instance will save.</param>
    public bool TryTakeOver(bool isStopping, bool hasOnlyCopy)
    {
        if (_state is CustodyState.New or CustodyState.Returning)
        {
            CustodyState leaving = IsNew ? CustodyState.Aside : CustodyState.Sparing;
            _state = isStopping && !hasOnlyCopy ? leaving : CustodyState.TakingOver;
        }

        return _state == CustodyState.TakingOver || (_state == CustodyState.Held && !isStopping);
    }

    /// <summary>It has taken over, or has found that no other instance can have saved meanwhile.</summary>
    public void Hold()
    {
        if (_state is CustodyState.TakingOver or CustodyState.Returning)
        {
            IsNew = false;
            _state = CustodyState.Held;
        }
    }
}

/// <summary>What an instance knows of the snapshots that others may have written.</summary>
internal enum CustodyState
{
    /// <summary>It has never served, and has changed nothing in the folder.</summary>
    New,

    /// <summary>It has served, and then could not for a while.</summary>
    Returning,

    /// <summary>It may have deleted or outdated a snapshot, so it has to serve or to save.</summary>
    TakingOver,

    /// <summary>It serves. Every snapshot that could be loaded gets its writes.</summary>
    Held,

    /// <summary>It was told to stop before it first served. It never serves, and leaves the folder as it is.</summary>
    Aside,

    /// <summary>
    /// It is stopping, and has found a whole snapshot of others. It answers reads, and refuses writes, which that snapshot would lack.
    /// </summary>
    Sparing,
}
