using System.Globalization;
using System.Text;

namespace Gossip.Laboratory.Evaluation.Rules;

/// <summary>Compares the rules that this library adds to memberlist's (docs/protocol.md): none, each alone, and all together.</summary>
internal sealed class RulesExperiment : Experiment
{
    private const string Conclusion = """

        ### What became the default, and why

        The first ten are on by default (`ProtocolRules.All`); none of them needs support by the other side. The eleventh is an option,
        `AdaptiveProbeTimeout`, and off.

        | rule | why |
        | --- | --- |
        | 1 nack in time | after many simultaneous crashes, the last ones are detected sooner: nacks keep the health score of healthy members low |
        | 2 answer stale news | costs nothing if no news is stale; a member that comes back learns that it was declared failed without waiting for gossip |
        | 3 buddy on relays | as in the Lifeguard paper; a suspect behind a bad link learns of the suspicion from the indirect ping |
        | 4 scale probing | a third fewer false positives of slow members; alone it slows down healthy members after many crashes, which rule 1 prevents |
        | 5 follow up joins | all members agree sooner after many have joined or come back, at the cost of some bytes in those seconds |
        | 6 repeat refutations | costs a message only if a refutation was lost; members that missed it do not declare the member failed |
        | 7 buddy on acks | a suspect that pings learns of the suspicion within a round trip, in a packet that is sent anyway; alone a third fewer false positives of slow members |
        | 8 time to answer | members that were never slow almost never declare a member failed that answers: the suspicion and the dead message of a slow or unheard member arrive together, and only slow members still believe them. No crash is detected later: when a dead message arrives, all members have suspected the crashed one for longer than the time to answer |
        | 9 answer accusers | costs a packet only if a running member is accused; the accuser receives the refutation even if gossip misses it, as can happen with few members and few retransmissions (`MuteMemberTests`); alone a fifth fewer false positives of slow members, and half as many as all other rules together without it |
        | 10 verdict on nacks | costs some bytes with a nack, and has no other effect if gossip reaches all members, as it nearly always does with the 32 or more members of these scenarios. With five members and few retransmissions, gossip misses one member in every other crash, which then waits for the longest suspicion (`VerdictOnNackTests`, [reliability.md](reliability.md)). The rule depends on rule 8: alone, ten running members were declared failed in churn |
        | 11 adaptive timeout | off: without loss, a crash is detected 0.4 s sooner, with no more false positives. But if 40 % of all packets are lost, the answer of some relay is usually missing, and a crash is detected later. Members that often pause for longer than the probe timeout are suspected and refute more often, which costs bytes |

        If only a loss or a crash decides, differences of some hundredths of a second in "notice" are chance: over 400 seeds of "loss", detection
        with all rules is 0.01 s later than with none on average, with a standard error of 0.04 s, and 0.02 s sooner at the median.

        """;

    /// <inheritdoc />
    public override string Name => "rules";

    /// <inheritdoc />
    public override string Description => "this library's own rules, each alone and all together, compared with memberlist's rules";

    /// <summary>The number of members. Some scenarios have half as many or twice as many.</summary>
    public int Nodes { get; init; } = 64;

    /// <summary>The number of runs for each combination.</summary>
    public int Seeds { get; init; } = 20;

    /// <summary>The sets of rules.</summary>
    public IReadOnlyList<Variant> Variants { get; init; } = Variant.OfItems;

    /// <summary>The number of runs for each scenario that compares the adaptive probe timeout with the fixed one.</summary>
    public int PatienceSeeds { get; init; } = 10;

    /// <summary>Compares the rules with each other.</summary>
    /// <returns>The results by scenario and rules.</returns>
    internal IReadOnlyList<(RuleScenario Scenario, IReadOnlyList<(Variant Variant, RuleFigures Figures)> Rows)> Measure(TrialRunner runner) =>
        Measure(runner, RuleScenario.Of(Nodes), Variants, Seeds);

    /// <summary>Compares the fixed probe timeout with the adaptive one.</summary>
    /// <returns>The results by scenario and rules.</returns>
    internal IReadOnlyList<(RuleScenario Scenario, IReadOnlyList<(Variant Variant, RuleFigures Figures)> Rows)> MeasurePatience(TrialRunner runner) =>
        Measure(runner, RuleScenario.OfPatience(Nodes), [Variant.All, Variant.Adaptive], PatienceSeeds);

    /// <summary>Compares some sets of rules in some scenarios.</summary>
    /// <returns>The results by scenario and rules.</returns>
    internal IReadOnlyList<(RuleScenario Scenario, IReadOnlyList<(Variant Variant, RuleFigures Figures)> Rows)> Measure(
        TrialRunner runner, IReadOnlyList<RuleScenario> scenarios, IReadOnlyList<Variant> variants, int seeds)
    {
        (RuleScenario Scenario, Variant Variant, int Seed)[] trials =
        [
            .. from scenario in scenarios
               from variant in variants
               from seed in Enumerable.Range(1, seeds * scenario.Repetitions)
               select (scenario, variant, seed),
        ];
        RuleFigures[] figures = runner.Run(Name, trials, trial => RuleFigures.Of(
            trial.Scenario.Plan(trial.Variant.Options).Seed(trial.Seed).WithoutEvents().WithoutInvariants().Run(cancellationToken: runner.Cancellation)));
        return
        [
            .. trials.Zip(figures).GroupBy(result => result.First.Scenario).Select(ofScenario => (
                ofScenario.Key,
                (IReadOnlyList<(Variant, RuleFigures)>)[.. ofScenario.GroupBy(result => result.First.Variant).Select(ofVariant =>
                    (ofVariant.Key, RuleFigures.Of([.. ofVariant.Select(result => result.Second)])))])),
        ];
    }

    /// <inheritdoc />
    public override Section Run(TrialRunner runner)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"""
            ## This library's rules against memberlist's

            The rules of [protocol.md](../protocol.md) that this library adds to memberlist's, on the same wire protocol: none, each alone, and all. LAN defaults.
            "first" is the median time until the first member detects a crash, "notice" the median and the 99th percentile over all members,
            "agreement" the median and the longest time until all views are correct after a change.

            """);
        foreach ((RuleScenario scenario, IReadOnlyList<(Variant Variant, RuleFigures Figures)> rows) in Measure(runner))
        {
            text.Append(CultureInfo.InvariantCulture, $"\n### {char.ToUpperInvariant(scenario.Name[0])}{scenario.Name[1..]}\n\nHere {scenario.Description}; {Seeds * scenario.Repetitions} seeds.\n\n");
            text.Append(Table(rows));
        }

        AppendPatience(text, runner);
        text.Append('\n').Append(Conclusion.ReplaceLineEndings("\n"));
        return new Section(text.ToString(), []);
    }

    private void AppendPatience(StringBuilder text, TrialRunner runner)
    {
        text.Append(CultureInfo.InvariantCulture, $"""

            ### A probe timeout that follows the round trips

            `AdaptiveProbeTimeout` off and on, everything else on, {Nodes} members, {PatienceSeeds} seeds each, over 0.5 ms (log-normal, σ = 0.5) for 120 s.
            "A crash" happens after 60 s.

            """);
        var table = new MarkdownTable("scenario", "adaptive", "FP", "FP−", "first s", "notice s", "99 %", "agreement s", "longest", "B per node and s");
        foreach ((RuleScenario scenario, IReadOnlyList<(Variant Variant, RuleFigures Figures)> rows) in MeasurePatience(runner))
        {
            foreach ((Variant variant, RuleFigures figures) in rows)
            {
                table.Add(
                    $"{scenario.Name}: {scenario.Description}", variant.Options.AdaptiveProbeTimeout ? "on" : "off",
                    MarkdownTable.Count(figures.FalsePositives), MarkdownTable.Count(figures.AtHealthyMembers), MarkdownTable.Seconds(figures.First.Median),
                    MarkdownTable.Seconds(figures.Detection.Median), MarkdownTable.Seconds(figures.Detection.Percentile(99)),
                    MarkdownTable.Seconds(figures.Convergence.Median), MarkdownTable.Seconds(figures.Convergence.Longest),
                    MarkdownTable.Count(figures.BytesPerNodeAndSecond));
            }
        }

        text.Append(table);
    }

    private static MarkdownTable Table(IReadOnlyList<(Variant Variant, RuleFigures Figures)> rows)
    {
        var table = new MarkdownTable(
            "rules", "FP", "FP−", "first s", "notice s", "99 %", "agreement s", "longest", "runs without agreement at the end", "B per node and s");
        foreach ((Variant variant, RuleFigures figures) in rows)
        {
            table.Add(
                variant.Name, MarkdownTable.Count(figures.FalsePositives), MarkdownTable.Count(figures.AtHealthyMembers),
                MarkdownTable.Seconds(figures.First.Median), MarkdownTable.Seconds(figures.Detection.Median), MarkdownTable.Seconds(figures.Detection.Percentile(99)),
                MarkdownTable.Seconds(figures.Convergence.Median), MarkdownTable.Seconds(figures.Convergence.Longest),
                MarkdownTable.Count(figures.Unconverged), MarkdownTable.Count(figures.BytesPerNodeAndSecond));
        }

        return table;
    }
}
