namespace Gossip.InteropTests.Differential;

/// <summary>One step of the differential test: a membership update, and how it reaches the node.</summary>
/// <param name="Entry">What the update says of its member. An accusation in a packet has only the name and the incarnation.</param>
/// <param name="Accuser">The node that suspects the member or declares it dead. For a goodbye, that is the member itself.</param>
/// <param name="Carrier">How it travels.</param>
internal sealed record Update(Entry Entry, string Accuser, Carrier Carrier)
{
    /// <summary>Returns the packet that a merge treats this entry of a push/pull as.</summary>
    public Update AsPacket() => Carrier != Carrier.Packet && Entry.State == MemberState.Failed
        ? new Update(Entry with { State = MemberState.Suspect }, Accuser, Carrier.Packet)
        : this with { Carrier = Carrier.Packet };

    public override string ToString() => Carrier == Carrier.Packet && Entry.State != MemberState.Alive
        ? $"{Carrier}: {Entry.Name} {Entry.State} {Entry.Incarnation} from {Accuser}"
        : $"{Carrier}: {Entry}";
}

internal enum Carrier
{
    Packet,
    PushPull,
    Join,
}
