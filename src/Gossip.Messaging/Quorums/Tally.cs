namespace Gossip.Messaging.Quorums;

/// <summary>Counts votes. A majority is more than half, or exactly half with the oldest.</summary>
internal struct Tally
{
    private static readonly (long, ulong) Youngest = (long.MaxValue, ulong.MaxValue);

    private (int Count, (long Birth, ulong Instance) Oldest) _for;
    private (int Count, (long Birth, ulong Instance) Oldest) _against;
    private (long Birth, ulong Instance)? _self;
    private bool _mayKnowOfDrain;

    /// <summary>If none is missing there is no other side, so no vote is needed. [OldestBreaksTie]</summary>
    public readonly bool IsMajority => _against.Count == 0 || Votes > _against.Count || (Votes == _against.Count && HasOldest);

    private readonly int Votes => _for.Count + (_self is null ? 0 : 1);

    private readonly bool HasOldest =>
        Self.CompareTo(_against.Oldest) < 0 || (_for.Count > 0 && _for.Oldest.CompareTo(_against.Oldest) < 0);

    /// <summary>An instance that drains keeps its age against those that cannot have heard of that. [DrainYieldsToThoseTold]</summary>
    private readonly (long, ulong) Self => _self is (long birth, ulong instance)
        ? (_mayKnowOfDrain ? birth : birth & ~Status.Draining, instance)
        : Youngest;

    public void AddSelf(long birth, ulong instance) => _self = (birth, instance);

    /// <summary>An instance that does not count may know that this one drains.</summary>
    public void NoteKnownDrain() => _mayKnowOfDrain = true;

    public void AddInTouch(long birth, ulong instance) => Add(ref _for, (birth, instance));

    public void AddMissing(long birth, ulong instance, bool mayKnowOfDrain = false)
    {
        Add(ref _against, (birth, instance));
        _mayKnowOfDrain |= mayKnowOfDrain;
    }

    private static void Add(ref (int Count, (long, ulong) Oldest) side, (long, ulong) voter) =>
        side = (side.Count + 1, side.Count == 0 || voter.CompareTo(side.Oldest) < 0 ? voter : side.Oldest);
}
