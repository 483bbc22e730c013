namespace Gossip.InteropTests.Differential;

/// <summary>What earlier steps have left behind that a push/pull does not show: the goodbyes of strangers, and the suspicions.</summary>
internal sealed class History
{
    /// <summary>The default suspicion multiplier, less two.</summary>
    private const int ExpectedConfirmations = 2;

    private readonly Dictionary<string, uint> _goodbyes = [];
    private readonly Dictionary<string, Suspected> _suspicions = [];

    /// <summary>Returns the highest incarnation with which a node said goodbye in a packet while it was unknown; 0 if it has not.</summary>
    public uint GoodbyeOf(string name) => _goodbyes.GetValueOrDefault(name);

    /// <summary>Whether too few members were live when the suspicion began, so that no confirmation is expected.</summary>
    public bool ExpectsNoConfirmation(string suspect) => _suspicions[suspect].LiveMembers - 2 < ExpectedConfirmations;

    /// <summary>Whether an accuser confirms the suspicion of a member.</summary>
    public bool IsConfirmation(string suspect, string accuser)
    {
        HashSet<string> accusers = _suspicions[suspect].Accusers;
        return !ExpectsNoConfirmation(suspect) && accusers.Count <= ExpectedConfirmations && !accusers.Contains(accuser);
    }

    /// <summary>Records a step after which both nodes have the same state.</summary>
    public void Add(Situation situation, Outcome after)
    {
        string name = situation.Told.Name;
        if (situation is { Known: null, IsPacket: true, Told.State: MemberState.Left })
        {
            _goodbyes[name] = Math.Max(GoodbyeOf(name), situation.Told.Incarnation);
        }

        if (after.Find(name)?.State != MemberState.Suspect || after.Gossip.Count == 0)
        {
            return;
        }

        if (situation.Known!.State == MemberState.Alive)
        {
            _suspicions[name] = new Suspected(after.Members.Count(member => member.IsLive), []);
        }

        _suspicions[name].Accusers.Add(situation.Update.Accuser);
    }

    private sealed record Suspected(int LiveMembers, HashSet<string> Accusers);
}
