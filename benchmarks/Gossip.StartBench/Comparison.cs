using System.CommandLine;
using System.Text.Json.Nodes;

namespace Gossip.StartBench;

/// <summary>Starts the application with and without the line, in turn.</summary>
internal static class Comparison
{
    public static Task<int> RunAsync(string[] args)
    {
        var rounds = new Option<int>("--rounds") { Description = "The number of starts of each kind. The median counts.", DefaultValueFactory = _ => 15 };
        var root = new RootCommand("Measures what builder.AddGossip() adds to a web application, at its start and at rest.")
        {
            rounds,
            Rest.CreateCommand(),
        };
        root.SetAction(async parsed =>
        {
            int count = parsed.GetValue(rounds);
            if (count < 1)
            {
                await Console.Error.WriteLineAsync($"--rounds is {count}, but must be above zero.");
                return 1;
            }

            // Not counted: it reads the files from the disk, and compiles the measuring code.
            await Start.MeasureAsync(Environments.Development, hasLine: true);
            Console.WriteLine(new JsonObject
            {
                ["rounds"] = count,
                ["development"] = await CompareAsync(Environments.Development, count),
                ["production"] = await CompareAsync(Environments.Production, count),
            }.ToJsonString());
            return 0;
        });
        return root.Parse(args).InvokeAsync();
    }

    private static async Task<JsonObject> CompareAsync(string environment, int rounds)
    {
        List<(Start Without, Start With)> pairs = [];
        for (int round = 1; round <= rounds; round++)
        {
            // The other one begins each round, because the speed of a shared machine changes within seconds.
            bool lineFirst = round % 2 == 0;
            Start first = await Start.MeasureAsync(environment, lineFirst), second = await Start.MeasureAsync(environment, !lineFirst);
            (Start without, Start with) = lineFirst ? (second, first) : (first, second);
            pairs.Add((without, with));
            await Console.Error.WriteLineAsync($"{environment}, round {round} of {rounds}: ready after {without.Ready:0} ms without the line, {with.Ready:0} ms with it");
        }

        return new JsonObject
        {
            ["first_request_ms"] = Figure(start => start.FirstRequest),
            ["ready_ms"] = Figure(start => start.Ready),
            ["first_session_ms"] = Figure(start => start.FirstSession),
            ["processor_ms"] = Figure(start => start.Processor),
        };

        JsonObject Figure(Func<Start, double> time) => new()
        {
            ["without"] = Median(pairs.Select(pair => time(pair.Without))),
            ["with"] = Median(pairs.Select(pair => time(pair.With))),
            ["added"] = Median(pairs.Select(pair => time(pair.With) - time(pair.Without))),
        };
    }

    private static double Median(IEnumerable<double> values) => Math.Round(values.Order().ElementAt(values.Count() / 2));
}
