namespace Gossip.InteropTests.Differential;

/// <summary>An update, and all that decides what a node does with it.</summary>
/// <param name="Update">The update.</param>
/// <param name="Before">The outcome of the previous step. Both nodes have its state.</param>
/// <param name="History">What earlier steps have left behind outside that state.</param>
/// <param name="HasAddedRules">Whether the Gossip node runs with its added rules, as it does in production.</param>
internal sealed record Situation(Update Update, Outcome Before, History History, bool HasAddedRules)
{
    public Entry Told => Update.Entry;

    public Entry? Known => Before.Find(Told.Name);

    public Outcome Unchanged => new(Before.Members, [], [], 0);

    public bool IsAboutSelf => Told.Name == Cast.Self;

    public bool IsPacket => Update.Carrier == Carrier.Packet;

    public bool SaysAlive => Told.State == MemberState.Alive;

    /// <summary>Whether it is a suspicion. A dead member in a push/pull is one too.</summary>
    public bool SaysSuspect => Update.AsPacket().Entry.State == MemberState.Suspect;

    public bool IsNewer => Told.Incarnation > Known?.Incarnation;

    public bool IsAtAnotherAddress => Known is { } known && !known.Address.Equals(Told.Address);

    /// <summary>Whether it accuses another member that is live, and is not outdated.</summary>
    public bool AccusesLiveMember => !SaysAlive && !IsAboutSelf && Known is { IsLive: true } known && Told.Incarnation >= known.Incarnation;

    /// <summary>Whether both nodes discard the update because of versions, before any rule for its member applies.</summary>
    public bool IsDiscarded => HasImpossibleVersions || (!IsPacket && !Fit(AliveWithVersions));

    /// <summary>Whether it is a push/pull whose versions fit only without the members that are not alive, or have no versions.</summary>
    public bool FitsOnlyWithoutSome => !IsPacket && Fit(AliveWithVersions) && !Fit([.. Before.Members, Told]);

    private bool HasImpossibleVersions => SaysAlive && Told.Versions is { } versions && !IsPossible(versions);

    private Entry[] AliveWithVersions =>
    [
        .. Before.Members.Append(Told).Where(entry => entry.State == MemberState.Alive && IsPossible(entry.Versions ?? default)),
    ];

    private static bool IsPossible(MemberVersions versions) =>
        versions.ProtocolMinimum > 0 && versions.ProtocolMinimum <= versions.ProtocolMaximum;

    /// <summary>Whether each alive member understands the versions that each member speaks.</summary>
    private static bool Fit(Entry[] members) => members.Where(member => member.State == MemberState.Alive)
        .All(listener => members.All(speaker => Understands(listener.Versions ?? default, speaker.Versions ?? default)));

    private static bool Understands(MemberVersions listener, MemberVersions speaker) =>
        IsBetween(speaker.Protocol, listener.ProtocolMinimum, listener.ProtocolMaximum)
        && IsBetween(speaker.Application, listener.ApplicationMinimum, listener.ApplicationMaximum);

    private static bool IsBetween(byte version, byte minimum, byte maximum) => minimum <= version && version <= maximum;
}
