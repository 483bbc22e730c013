namespace Gossip.Messaging.Silence;

/// <summary>Counts votes. A majority is more than half, or exactly half with the oldest.</summary>
internal struct Tally
{
    private (int Count, (long Birth, ulong Instance) Oldest) _for;
    private (int Count, (long Birth, ulong Instance) Oldest) _against;

    /// <summary>If none is missing there is no other side, so no vote is needed. [OldestBreaksTie]</summary>
    public readonly bool IsMajority =>
        _against.Count == 0 || _for.Count > _against.Count || (_for.Count == _against.Count && _for.Oldest.CompareTo(_against.Oldest) < 0);

    public void AddInTouch(long birth, ulong instance) => Add(ref _for, (birth, instance));

    public void AddMissing(long birth, ulong instance) => Add(ref _against, (birth, instance));

    private static void Add(ref (int Count, (long, ulong) Oldest) side, (long, ulong) voter) =>
        side = (side.Count + 1, side.Count == 0 || voter.CompareTo(side.Oldest) < 0 ? voter : side.Oldest);
}
