using System.Net;

namespace Gossip.InteropTests.Differential;

/// <summary>All that can be seen of a node after a step. Two outcomes agree if their texts do.</summary>
/// <param name="Members">Its state, as it answers a push/pull.</param>
/// <param name="Events">What it has told its application during the step.</param>
/// <param name="Gossip">The updates that it has gossiped during the step.</param>
/// <param name="HealthPenalty">By how much the step has raised its health score.</param>
internal sealed record Outcome(IReadOnlyList<Entry> Members, IReadOnlyList<string> Events, IReadOnlyList<string> Gossip, int HealthPenalty)
{
    public string State => string.Join("\n    ", Members.OrderBy(member => member.Name, StringComparer.Ordinal));

    public string Gossiped => string.Join("; ", Gossip.Distinct().Order(StringComparer.Ordinal));

    public static string Event(string kind, string name, IPEndPoint address, byte[] metadata) =>
        $"{kind} {name} at {address} {Entry.Show(metadata)}";

    public static string Alive(Entry member) => $"alive {member}";

    public static string Suspect(string name, uint incarnation, string accuser) => $"suspect {name} {incarnation} from {accuser}";

    public static string Dead(string name, uint incarnation, string accuser) => $"dead {name} {incarnation} from {accuser}";

    public Entry? Find(string name) => Members.SingleOrDefault(member => member.Name == name);

    /// <summary>Returns this outcome with another entry for one member.</summary>
    public Outcome With(Entry changed) => this with { Members = [.. Members.Where(member => member.Name != changed.Name), changed] };

    public bool AgreesWith(Outcome other) => ToString() == other.ToString();

    public override string ToString() => $"""
          state:
            {State}
          events: {string.Join("; ", Events)}
          gossip: {Gossiped}
          health: +{HealthPenalty}
        """;
}
