using Gossip.Load;
using Gossip.Load.JoinStorms;
using Gossip.Members;

namespace Gossip.Tests.Documentation;

/// <summary>The tables of states in docs/design/protocol-extensions.md are those of the code.</summary>
public sealed class ProtocolPageTests
{
    private static readonly string s_page = Repository.Read("docs/design/protocol-extensions.md");

    [Test]
    public void The_table_of_load_has_every_response_with_its_states()
    {
        IEnumerable<string> rows = Enum.GetValues<LoadResponse>().Select(response => $"| `{response}` | {LoadTable.StatesFor(response)} |");

        Assert.That(rows.Where(row => !s_page.Contains(row, StringComparison.Ordinal)), Is.Empty);
    }

    [Test]
    public void The_table_of_join_storms_says_what_every_state_changes()
    {
        foreach (StormState state in Enum.GetValues<StormState>())
        {
            string effects = $@"\| {Word(state.WithholdsArrivals())} \| {Word(state.ExpectsUpdateBatch())} \|";
            Assert.That(s_page, Does.Match($@"\| `{state}` \|[^|]+{effects}"));
        }

        static string Word(bool holds) => holds ? "yes" : "no";
    }
}
