using Gossip.Laboratory.Evaluation;
using Gossip.Laboratory.Production;
using Gossip.Simulation.Scenarios.Named;

namespace Gossip.Cli.Simulate;

/// <summary>The choice made with <c>--scenario</c>: a scenario, a run in production, or experiments of docs/measurements/evaluation.md.</summary>
/// <param name="Scenario">The scenario, if one was chosen.</param>
/// <param name="Experiments">The experiments, if any were chosen.</param>
/// <param name="Production">The run in production, if one was chosen.</param>
internal sealed record ScenarioChoice(NamedScenario? Scenario, IReadOnlyList<Experiment> Experiments, ProductionPlan? Production = null)
{
    /// <summary>The name that selects all experiments.</summary>
    public const string Evaluation = "evaluation";

    /// <summary>The name that selects a year in production.</summary>
    public const string Year = "year";

    /// <summary>All names.</summary>
    public static string Names => string.Join(
        ", ", [.. NamedScenario.All.Select(scenario => scenario.Name), Year, Evaluation, .. Experiment.All.Select(experiment => experiment.Name)]);

    /// <summary>All names with their descriptions.</summary>
    public static string Descriptions => string.Join(
        "\n",
        [
            .. NamedScenario.All.Select(scenario => $"{scenario.Name}: {scenario.Description}"),
            $"{Year}: a year in production, and what users would have noticed",
            $"{Evaluation}: all experiments of \"Evaluation\" in the manual",
            .. Experiment.All.Select(experiment => $"{experiment.Name}: {experiment.Description}"),
        ]);

    /// <summary>Finds the choice with a name.</summary>
    public static ScenarioChoice? Find(string name)
    {
        if (name == Evaluation)
        {
            return new ScenarioChoice(null, Experiment.All);
        }

        if (name == Year)
        {
            return new ScenarioChoice(null, [], new ProductionPlan());
        }

        return NamedScenario.Find(name) is { } scenario ? new ScenarioChoice(scenario, [])
            : Experiment.Find(name) is { } experiment ? new ScenarioChoice(null, [experiment])
            : null;
    }
}
