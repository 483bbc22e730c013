namespace Gossip.Messaging.Majority;

/// <summary>The age that breaks a tie. It gives all members the same order of the instances.</summary>
/// <param name="Birth">The earlier birth is the older.</param>
/// <param name="Instance">Of two with the same birth, the lower instance is the older.</param>
internal readonly record struct Seniority(Birth Birth, ulong Instance)
{
    public bool IsOlderThan(Seniority other) => Birth == other.Birth ? Instance < other.Instance : Birth.CompareTo(other.Birth) < 0;

    public Seniority WithDrain() => this with { Birth = Birth.WithDrain() };

    public Seniority WithoutDrain() => this with { Birth = Birth.WithoutDrain() };
}
